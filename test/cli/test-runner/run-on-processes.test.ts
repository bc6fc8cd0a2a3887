import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();

/** Stops the harness that this test started, so that stdout is readable before stderr. */
const createNode = (lastOutput: string) => String.raw`#!/usr/bin/env node
const { writeSync } = require('node:fs');
const send = (dest, body) => writeSync(1, JSON.stringify({ src: 'n0', dest, body }) + '\n');
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line);
  if (body.type === 'init') return send(src, { type: 'init_ok', in_reply_to: body.msg_id });
  setTimeout(() => process.kill(process.ppid, 'SIGSTOP'), 50);
  setTimeout(() => {
    send('n0', { type: 'gossip' });
    writeSync(2, 'chose a peer\n');
    ${lastOutput};
    process.kill(process.ppid, 'SIGCONT');
  }, 150);
});`;

it.each([
  ['an unknown dest', "send('n1', {})"],
  ['a failed setup', "send(src, { type: 'error', code: 13, in_reply_to: body.msg_id })"],
])('the summary quotes the line that a node logged just before %s', async (_, lastOutput) => {
  writeFileSync(join(cli.folder, 'node.cjs'), createNode(lastOutput), { mode: 0o755 });
  const { stdout } = await cli.run('test -w broadcast --bin node.cjs --node-count 1'.split(' '));
  expect(stdout).toMatch(/^INVALID[^]*last lines from n0:\s+chose a peer/);
});
