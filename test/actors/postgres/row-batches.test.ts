import { expect, test } from '@jest/globals';
import { listRowBatches } from '../../../src/actors/postgres/backup/row-batches.ts';

test.each(['actors', 'sent'])('a restore inserts large %s in batches of a few MB', async (map) => {
  const text = JSON.stringify({ snapshot: { context: 'x'.repeat(500_000) } });
  const entries = Array.from({ length: 40 }, (_, id) => [String(id), { text }]);
  const state = new Proxy(
    {},
    { get: (_, name) => ({ entries: () => (name === map ? entries : []) }) },
  );
  const batches = listRowBatches({ describeContext: () => null } as never, state as never);
  let rowCount = 0;
  for await (const { rows } of batches) {
    expect(JSON.stringify(rows).length).toBeLessThan(10_000_000);
    rowCount += rows.length;
  }
  expect(rowCount).toBe(entries.length);
});
