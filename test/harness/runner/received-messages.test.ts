import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCommandLine } from '../../support/processes/command-line.ts';

const { folder, run } = createCommandLine();

/** Records its input. A broadcast is acknowledged after it has visited a peer and a service. */
const recorder = String.raw`#!/usr/bin/env node
let acknowledge;
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  require('node:fs').appendFileSync(__dirname + '/received', line + '\n');
  const { id, src, dest, body } = JSON.parse(line);
  const send = (to, body, rest) => console.log(JSON.stringify({ src: dest, dest: to, body, ...rest }));
  const reply = (fields) => send(src, { type: body.type + '_ok', in_reply_to: body.msg_id, ...fields });
  if (body.type === 'broadcast') {
    acknowledge = reply;
    send('n1', { type: 'ping' });
  } else if (body.type === 'ping') send(src, { type: 'pong' }, { id });
  else if (body.type === 'pong') send('lin-kv', { type: 'write', key: 1, value: 2, msg_id: 9 });
  else if (body.type === 'write_ok') acknowledge();
  else reply(body.type === 'read' ? { messages: [7] } : {});
});`;

it("every process receives exactly Maelstrom's fields, even if it has no client", async () => {
  writeFileSync(join(folder, 'recorder.cjs'), recorder, { mode: 0o755 });
  const operations = [{ time: 0, worker: 0, f: 'broadcast', value: 7 }];
  writeFileSync(join(folder, 'operations.json'), JSON.stringify(operations));
  const { status } = await run(
    'test -w broadcast --bin recorder.cjs --node-count 2 --concurrency 1 --operations operations.json --time-limit 0.1 --quiet-time 0 --maelstrom-rules',
  );
  expect(status).toBe(0);

  const lines = readFileSync(join(folder, 'received'), 'utf8').trim().split('\n');
  const messages = lines.map((line) => JSON.parse(line));
  const number = expect.any(Number);
  const client = expect.stringMatching(/^c\d+$/);
  const topology = { type: 'topology', msg_id: number, topology: { n0: ['n1'], n1: ['n0'] } };
  const init = { type: 'init', msg_id: 1, node_ids: ['n0', 'n1'] };
  expect(messages.toSorted((a, b) => a.id - b.id)).toEqual(
    [
      [client, 'n0', { ...init, node_id: 'n0' }],
      [client, 'n1', { ...init, node_id: 'n1' }],
      [client, 'n0', topology],
      [client, 'n1', topology],
      [client, 'n0', { type: 'broadcast', msg_id: number, message: 7 }],
      ['n0', 'n1', { type: 'ping' }],
      ['n1', 'n0', { type: 'pong' }],
      ['lin-kv', 'n0', { type: 'write_ok', in_reply_to: 9 }],
      [client, 'n0', { type: 'read', msg_id: number }],
    ].map(([src, dest, body], id) => ({ id, src, dest, body })),
  );
});
