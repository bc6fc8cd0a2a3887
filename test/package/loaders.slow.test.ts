// The server of the shared-state tutorial on a real NATS, under the tools that rewrite `import()`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findFreePort } from '../support/free-port.ts';
import { parseCodeBlocks, readPage } from '../support/markdown.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { waitUntil } from '../support/wait-until.ts';
import { installPackage, TOOLS } from './installed-package.ts';
import { UserFolder } from './user-folder.ts';

const blocks = parseCodeBlocks(readPage('docs/tutorials/share-state.md'));
const readFile = (name: string) =>
  blocks.find(({ text }) => text.startsWith(`// ${name}`))!.text.replace('port + 1000', '0');

/** CommonJS has no top-level `await`. */
const withoutTopLevelAwait = (code: string) =>
  `${code.replace(/^const /m, 'void (async () => {\nconst ')}\n})();`;

const actors = `
import { connect } from 'maelstate/client';
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';
const light = createMachine({ id: 'light', initial: 'red', states: { red: { on: { go: 'green' } }, green: {} } });
const options = { nats: process.env.NATS_URL, cluster: 'light' };
const lights = await serve(light, { ...options, nodes: ['n0'], inMemory: true });
const client = await connect('light', options);
const { value } = await client.send('1', { type: 'go' });
const { status } = await lights.fetch(new Request('http://localhost/light/1'), () => false);
console.log(value, String(status));
await Promise.all([client.close(), lights.close()]);`;

const bundle = (file: string, format: string, output: string) =>
  `esbuild ${file} --bundle --platform=node --format=${format} --outfile=${output} --log-level=error`;

const commands = {
  tsx: 'exec tsx web-server.ts',
  'tsx watch': 'exec tsx watch web-server.ts',
  Vitest: 'exec vitest run --testTimeout=0',
  // Express calls `require`, which an ES module lacks.
  'esbuild as ESM': `${bundle('web-server.ts', 'esm', 'out.mjs')} --external:express && exec node out.mjs`,
  'esbuild as CommonJS': `${bundle('wrapped.ts', 'cjs', 'out.cjs')} --banner:js="'use strict';" && exec node out.cjs`,
};

describeOnNats('a service on NATS', () => {
  let [installed, folder, nats]: [string, UserFolder, NatsServer] = [] as never;
  beforeAll(async () => {
    installed = installPackage(...TOOLS);
    folder = new UserFolder(installed, 'app', dirname(process.execPath));
    const express = 'node_modules/express';
    symlinkSync(join(import.meta.dirname, '../..', express), join(installed, express));
    folder.write('package.json', '{"type":"module"}');
    for (const name of ['state.ts', 'web-server.ts']) folder.write(name, readFile(name));
    folder.write('wrapped.ts', withoutTopLevelAwait(readFile('web-server.ts')));
    folder.write(
      'server.test.ts',
      `import { test } from 'vitest';
       test('serves', () => import('./web-server.ts').then(() => new Promise(() => {})));`,
    );
    nats = await NatsServer.start();
  });
  afterAll(async () => {
    await nats.stop();
    rmSync(installed, { recursive: true });
  });

  test.each(Object.entries(commands))('runs the tutorial under %s', async (name, command) => {
    const port = await findFreePort();
    const child = spawn('sh', ['-c', command], {
      cwd: join(installed, 'app'),
      env: {
        ...process.env,
        PATH: `${installed}/node_modules/.bin:${dirname(process.execPath)}:${process.env.PATH}`,
        PORT: String(port),
        NATS_URL: nats.url,
      },
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true, // These tools start processes of their own.
    });
    const closed = once(child, 'close');
    let log = '';
    child.stderr.on('data', (chunk) => (log += chunk));
    try {
      const url = `http://127.0.0.1:${port}/flags`;
      const put = () => fetch(`${url}/tool`, { method: 'PUT', body: name }).catch(() => undefined);
      const hasEnded = () => child.exitCode !== null || log.includes('Error');
      await waitUntil(async () => hasEnded() || (await put())?.ok, 'the server accepts a write');
      expect(hasEnded() && log).toBe(false);
      expect(await (await fetch(url)).json()).toEqual({ tool: name });
    } finally {
      if (child.exitCode === null) process.kill(-child.pid!, 'SIGKILL');
      await closed;
    }
  });

  // tsx converts the package to CommonJS, but `import()` then loads a second copy of its chunks.
  test('serves and connects to actors under tsx as CommonJS', async () => {
    const project = new UserFolder(installed, 'commonjs', dirname(process.execPath));
    project.write('package.json', '{}');
    project.write('actors.ts', withoutTopLevelAwait(actors));
    expect(await project.run(`NATS_URL=${nats.url} tsx actors.ts`)).toBe('green 403\n');
  });
});
