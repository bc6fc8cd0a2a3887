import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../../../support/processes/cli-runner.ts';

const cli = createCliRunner();

/** An echo node. n0 sends one request, which nodes forward to all peers while `guard` holds. */
const createSource = (guard: string) => `
import { defineProtocol, Json, reply, request, rpc } from 'maelstate';
import { assign, enqueueActions, setup } from 'xstate';
const courier = setup({ actors: { rpc } }).createMachine({
  context: ({ input }) => input,
  initial: 'sending',
  states: { sending: { invoke: { src: 'rpc', input: ({ context }) => context, onDone: 'done' } }, done: { type: 'final' } },
});
const spread = enqueueActions(({ context, enqueue }) => {
  for (const dest of context.nodeIds.filter((id) => id !== context.nodeId))
    enqueue.spawnChild(courier, { input: { dest, body: { type: 'push' } } });
});
export const view = { node: ({ context }) => ({ term: context.count }), invariant: () => undefined };
const count = assign({ count: ({ context }) => context.count + 1 });
export default setup({ schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }), push: request({}) }) }).createMachine({
  context: ({ input }) => ({ ...input, count: 0 }),
  after: { 100: { guard: ({ context }) => context.nodeId === 'n0', actions: spread } },
  on: {
    echo: { actions: reply(({ event }) => ({ echo: event.body.echo })) },
    push: [{ guard: ({ context }) => ${guard}, actions: [count, spread, reply()] }, { actions: reply() }],
  },
});`;

it.each([
  ['test --simulate --node-count 5', 'true', 2, /in a loop: n\d forwards \{"type":"push"\}/],
  [
    'explore --jobs 1 --runs 50 --node-count 5 --latency 10',
    'true',
    2,
    /49 runs skipped[^]*in a loop/,
  ],
  ['test --simulate --node-count 3', 'context.count < 200', 0, /^VALID/],
])('%s with requests forwarded while %s exits with %d', async (command, guard, status, text) => {
  writeFileSync(join(cli.folder, 'node.ts'), createSource(guard));
  const result = await cli.run(
    `${command} -w echo --bin node.ts --time-limit 1 --seed 1`.split(' '),
  );
  expect(result).toMatchObject({ status, stdout: expect.stringMatching(text) });
});
