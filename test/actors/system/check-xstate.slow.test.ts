import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { checkXState } from '../../../src/actors/system/check-xstate.ts';
import { some } from '../../support/runs.ts';

const root = join(import.meta.dirname, '../../..');
const project = mkdtempSync(join(tmpdir(), 'maelstate-xstate-'));
const modules = join(project, 'node_modules');
afterAll(() => rmSync(project, { recursive: true, force: true }));

// A project with its own copies of XState and of this package, which then imports that XState.
mkdirSync(modules);
for (const name of readdirSync(join(root, 'node_modules'))) {
  const source = join(root, 'node_modules', name);
  if (name === 'xstate')
    cpSync(source, join(modules, name), {
      recursive: true,
      filter: (path) => !/\.(map|d\.ts)$/.test(path),
    });
  else if (name !== 'maelstate' && !name.startsWith('.')) symlinkSync(source, join(modules, name));
}
for (const name of ['package.json', 'bin', 'dist'])
  cpSync(join(root, name), join(modules, 'maelstate', name), {
    recursive: true,
    filter: (path) => !path.endsWith('.d.ts'),
  });
writeFileSync(
  join(project, 'order.mjs'),
  `import { createMachine } from 'xstate';\nexport default createMachine({ id: 'order' });`,
);
writeFileSync(
  join(project, 'app.mjs'),
  `import { serve } from 'maelstate/service';
  import order from './order.mjs';
  await serve(order).then((orders) => orders.close(), (error) => console.log('rejected:', error.message));`,
);

/** Replaces a string in XState's source, and runs Node.js in the project. */
function runWithPatch(from: string, to: string, ...args: string[]) {
  const dist = 'xstate/dist';
  for (const file of readdirSync(join(root, 'node_modules', dist)).filter((name) =>
    /\.m?js$/.test(name),
  )) {
    const text = readFileSync(join(root, 'node_modules', dist, file), 'utf8');
    writeFileSync(join(modules, dist, file), text.replaceAll(from, to));
  }
  return spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8', timeout: 100_000 });
}

const MESSAGE = 'The installed version of XState is not compatible with durable actors';

test('the installed XState passes the check', () => {
  expect(checkXState).not.toThrow();
});

test('maelstate run exits if XState relays events in another way', () => {
  const command = [
    join(modules, 'maelstate/bin/maelstate'),
    'run',
    'order.mjs',
    '--in-memory',
    '--port',
    '0',
  ];
  expect(runWithPatch('_relay', '_forward', ...command)).toMatchObject({
    status: expect.any(Number),
    stderr: expect.stringContaining(MESSAGE),
  });
});

const RENAMED = `_processingStatus actionExecutor _actorScope _sendInspectionEvent _send( _parent _syncSnapshot _snapshot
  _nodes _transitions idMap getTransitionData scheduler cancelAll promise.resolve promise.reject xstate.observable xstate.stop`;

test.each(some(RENAMED.split(/\s+/), 2))('serve() rejects if XState renames %s', (name) => {
  const { stdout } = runWithPatch(name, name.replace(/\w(?=\(?$)/, '$&2'), 'app.mjs');
  expect(stdout).toContain(`rejected: ${MESSAGE}`);
});
