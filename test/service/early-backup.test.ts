import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import cart from '../support/actors/cart.ts';

test('the first backup after each restart has every acknowledged actor', async () => {
  const options = { dataDir: mkdtempSync(join(tmpdir(), 'backup-')), log: () => {} };
  const ids: string[] = [];
  for (const id of 'abcde') {
    const carts = await serve(cart, options);
    try {
      let response: Response;
      while (!(response = await carts.fetch(new Request('http://localhost/backup'), () => true)).ok)
        await nextTurn();
      const { snapshot } = (await response.json()) as any;
      expect(Object.keys(snapshot.applied.state.actors)).toEqual(ids);
      await carts.start(id);
      ids.push(id);
    } finally {
      await carts.close();
    }
  }
});
