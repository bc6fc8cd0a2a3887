import { expect, it } from '@jest/globals';
import { cpSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createCommandLine } from '../support/processes/command-line.ts';

const { run, folder } = createCommandLine();

/** Replaces the store with the fixture run that the given version saved. */
function installFixtureRun(version: string): void {
  const store = join(folder, 'store');
  rmSync(store, { recursive: true, force: true });
  const name = 'echo/20261220T010216.438Z';
  cpSync(join(import.meta.dirname, 'runs', version), join(store, name), { recursive: true });
  symlinkSync(name, join(store, 'latest'));
}

it.each(['rerun', 'play store/latest', 'report'])(
  'maelstate %s reports that a run from 0dc660a was saved by an earlier version',
  async (commandLine) => {
    installFixtureRun('0dc660a');
    const { status, stderr } = await run(commandLine);
    expect(status).toBe(254);
    expect(stderr).toMatch(
      /Cannot read the run in store\/latest because an earlier version of maelstate saved it/,
    );
  },
);

it('maelstate store lists runs from earlier versions', async () => {
  installFixtureRun('0dc660a');
  expect((await run('store')).stdout).toMatch(
    /old format .*store\/echo\/\S+ {2}saved by an earlier/,
  );
  installFixtureRun('9725683');
  expect((await run('store')).stdout).toMatch(/valid .*store\/echo/);
});

it('maelstate report rebuilds the report of a run from 9725683', async () => {
  installFixtureRun('9725683');
  expect(await run('report')).toMatchObject({ status: 0, stderr: '' });
});
