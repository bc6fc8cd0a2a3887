import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();

it.each([
  ['reaches a final state', "'.done'", 1, /with code 0: Machine "m" reached a final state/],
  [
    'starts an rpc with createActor',
    '{ actions: [startRpc, replyWithEcho] }',
    0,
    /warning .*never sent/,
  ],
])('the summary says that a process %s', async (_, transition, status, explanation) => {
  writeFileSync(
    join(cli.folder, 'node.ts'),
    `import { defineProtocol, Json, linKv, reply, request, rpc } from 'maelstate';
     import { createActor, setup, toPromise } from 'xstate';
     const startRpc = () => void toPromise(createActor(rpc, { input: linKv.read(0) }).start()).catch(() => {});
     const replyWithEcho = reply(({ event }) => ({ echo: event.body.echo }));
     export default setup({ schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }) }).createMachine({
       id: 'm', initial: 'running', states: { running: {}, done: { type: 'final' } }, on: { echo: ${transition} },
     });`,
  );
  const test = 'test -w echo --bin node.ts --node-count 1 --time-limit 0.5 --rate 20 --seed 1';
  expect(await cli.run(test.split(' '))).toMatchObject({
    status,
    stdout: expect.stringMatching(explanation),
  });
});
