// The oracle is the harness's journal, which the network writes without the nodes' records.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { Recording } from '../../../src/web/inspect/recording/recording.ts';
import { ReorderBuffer } from '../../../src/web/inspect/recording/reorder-buffer.ts';
import { findFreePort } from '../../support/free-port.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { some } from '../../support/runs.ts';
import { buildOnce } from '../../support/nodes/build-once.ts';

const cli = createCliRunner();
const machines = join(import.meta.dirname, '../../../machines');

// It forwards the client's body, which has a `msg_id` already, and times out before slow replies.
const awaiting = join(cli.folder, 'awaiting.ts');
writeFileSync(
  awaiting,
  `import { call, defineProtocol, Json, reply, request, rpc } from 'maelstate';
   import { fromPromise, setup, spawnChild } from 'xstate';
   const ask = fromPromise(async ({ self, input: { dest, body } }) => {
     for (const type of ['ping', 'undeclared'])
       for (const peer of ['n0', 'n1', 'n2'].filter((id) => id !== dest))
         await call(self, rpc, { dest: peer, body: { msg_id: 1, ...body, type, note: undefined }, timeoutMs: 150 }).catch(() => {});
   });
   export default setup({ schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }), ping: request({}) }) }).createMachine({
     on: {
       echo: { actions: [spawnChild(ask, { input: ({ event }) => event }), reply(({ event }) => ({ echo: event.body.echo }))] },
       ping: { actions: reply() },
     },
   });`,
);

const nodes = {
  'one-way messages': ['broadcast', join(machines, 'simple-gossip/simple-gossip.ts')],
  rpc: ['broadcast', join(machines, 'how-to/acked-broadcast.ts')],
  call: ['echo', awaiting],
  service: ['g-counter', join(machines, 'how-to/awaited-requests.ts')],
} as const;

const partitions = '--nemesis partition --nemesis-interval 0.5';
/** A message that is sent this close to the end can arrive while the nodes stop. */
const SHUTDOWN_NANOSECONDS = 0.5e9;
let runCount = 0;

/** Runs a test, and lists the fate of the messages on each link according to both sources. */
async function record([workload, bin]: readonly [string, string], flags: string) {
  const name = String(runCount++);
  const options = `--node-count 3 --time-limit 3 --rate 10 --seed 2 ${flags}`.trim().split(' ');
  if (workload !== 'echo') options.push('--quiet-time', '2');
  const inspect = `--inspect=ws://127.0.0.1:${await findFreePort()}`;
  const { stdout, stderr } = await cli.run(
    ['test', '-w', workload, '--bin', buildOnce(bin), inspect, ...options],
    name,
  );
  expect(stdout + stderr).toContain('inspection.ndjson');
  const read = (file: string) =>
    readFileSync(join(cli.folder, name, 'store/latest', file), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));

  const journal = read('messages.ndjson');
  const received = new Set(journal.filter(({ type }) => type === 'recv').map(({ id }) => id));
  const expected: Record<string, string> = {};
  for (const { type, id, time, src, dest, body } of journal) {
    if (type !== 'send' || time > journal.at(-1).time - SHUTDOWN_NANOSECONDS) continue;
    const link = `${src} ${dest} ${body.type}`;
    expected[link] = (expected[link] ?? '') + (received.has(id) ? '.' : 'x');
  }

  const buffer = new ReorderBuffer();
  buffer.add(read('inspection.ndjson'));
  const recording = new Recording();
  for (const next of buffer.take(true)) recording.add(next);
  const shown: Record<string, string> = {};
  for (const { src, dest, type, arrivedAt } of recording.messages.list) {
    const link = `${src} ${dest} ${type}`;
    if ((shown[link] ?? '').length < (expected[link] ?? '').length)
      shown[link] = (shown[link] ?? '') + ('x.'[arrivedAt.length] ?? '2');
  }
  return { shown, expected, recording, hasLoss: Object.values(expected).join().includes('x') };
}

describe('the inspector shows the messages that the journal has as delivered and lost', () => {
  describe.each(['one-way messages', 'rpc', 'call'] as const)('for %s', (kind) => {
    it.concurrent.each(
      some([`--simulate ${partitions}`, '--simulate', `--simulate --latency 100 ${partitions}`], 1),
    )('with %s', async (flags) => {
      const { shown, expected, hasLoss } = await record(nodes[kind], flags);
      expect(shown).toEqual(expected);
      expect(hasLoss).toBe(flags.includes('partition'));
    });
  });

  it.each([
    ['rpc', partitions],
    ['call', partitions],
    ['service', '--simulate --latency 10'],
  ] as const)('for %s with %s', async (kind, flags) => {
    const { shown, expected, hasLoss } = await record(nodes[kind], flags);
    expect(shown).toEqual(expected);
    expect(hasLoss).toBe(flags.includes('partition'));
  });
});

it('the inspector links a reply to its rpc actor, and lists no rpc that has ended', async () => {
  const { recording } = await record(nodes.rpc, `--simulate --latency 10 ${partitions}`);
  const ack = recording.messages.list.find(
    ({ type, arrivedAt }) => type === 'gossip_ok' && arrivedAt[0],
  )!;
  expect(recording.at(recording.findHandlingPosition(ack)!)).toMatchObject({
    event: { type: 'rpc.reply', body: JSON.parse(ack.body) },
  });
  const end = recording.clampToShutdown(recording.end - 1);
  const active = [...recording.nodes.values()].flatMap((node) =>
    recording.getActiveActors(node, end),
  );
  expect(active.filter(({ isRoot }) => !isRoot).map(({ name }) => name)).toEqual([]);
});
