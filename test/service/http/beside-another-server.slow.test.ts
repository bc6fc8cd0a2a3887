import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from '@jest/globals';
import { findFreePort } from '../../support/free-port.ts';

// The order of imports matters, and Hono's server replaces globals, so this needs its own process.
const application = `
  import { serve as listen } from '@hono/node-server';
  import { serve } from 'maelstate/service';
  import { createMachine } from 'xstate';
  listen({ fetch: () => new Response(), hostname: '127.0.0.1', port: 0 });
  const states = { off: { on: { toggle: 'on' } }, on: { on: { toggle: 'off' } } };
  const port = Number(process.argv[1]);
  await serve(createMachine({ id: 'lamp', initial: 'off', states }), { port, log() {} });
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"type":"toggle"}' };
  for (let count = 0; count < 4; count++)
    console.log((await (await fetch('http://127.0.0.1:' + port + '/lamp/a', request)).json()).value);
  process.exit();`;

it("a service responds on its port after the application's own Hono server has started", async () => {
  const args = ['--input-type=module', '--eval', application, String(await findFreePort())];
  const cwd = join(import.meta.dirname, '../../..');
  expect(await promisify(execFile)(process.execPath, args, { cwd })).toEqual({
    stdout: 'on\noff\non\noff\n',
    stderr: '',
  });
});
