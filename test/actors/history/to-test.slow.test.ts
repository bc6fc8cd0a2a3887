import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import parcel from './parcel.ts';

const repository = fileURLToPath(new URL('../../../', import.meta.url));
mkdirSync(join(repository, 'store'), { recursive: true });
// Inside the package, so that `maelstate` resolves.
const directory = mkdtempSync(join(repository, 'store/history-'));
afterAll(() => rmSync(directory, { recursive: true }));

test.each([
  ['from the start of the actor', {}, 'actors.start("7",{to:"ann"})'],
  ['from the oldest retained state', { history: 4 }, 'actors.startAt("7",'],
])(
  'a test generated from the history reproduces the final state %s',
  async (title, options, firstStep) => {
    const parcels = await serve(parcel, { log: () => {}, ...options });
    await parcels.start('7', { to: 'ann' });
    await parcels.send('7', { type: 'send', at: new Date(0) });
    await parcels.waitFor('7', 'packed');
    await parcels.send('7', { type: 'note', text: 'no stairs' });
    await parcels.send('7', { type: 'send', at: new Date(1) });
    await parcels.waitFor('7', 'forgotten');
    const response = await parcels.fetch(
      new Request('http://a.example/parcel/7/history?as=test'),
      () => true,
    );
    const text = await response.text();
    await parcels.close();
    expect(response.headers.get('content-type')).toContain('text/plain');
    expect(text.replaceAll(', ', ',')).toContain(firstStep);
    const file = join(directory, `${title.length}.test.ts`);
    const machine = fileURLToPath(new URL('./parcel.ts', import.meta.url));
    writeFileSync(file, text.replace('./parcel.ts', machine));
    const run = (path: string) =>
      promisify(execFile)(process.execPath, ['--import', 'maelstate/typescript', '--test', path], {
        cwd: directory,
      });
    await expect(run(file)).resolves.toMatchObject({ stdout: expect.stringContaining('pass 1') });
    writeFileSync(
      file,
      text.replace('./parcel.ts', machine).replace('value:"forgotten"', 'value:"lost"'),
    );
    await expect(run(file)).rejects.toThrow('Command failed');
  },
  60_000,
);
