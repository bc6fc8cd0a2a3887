import { describe, expect, it } from '@jest/globals';
import { defineProtocol, Json, reply, request } from 'maelstate';
import { simulate, startNode, verify } from 'maelstate/testing';
import { fromPromise, setup, spawnChild } from 'xstate';

const exit = () => process.exit(0);

/** Places in which a correct echo node calls `process.exit`. */
const callers = {
  'an action': exit,
  'an action that catches the error': () => {
    try {
      exit();
    } catch {}
  },
  'a promise that catches the error': spawnChild(
    fromPromise(() =>
      Promise.resolve()
        .then(exit)
        .catch(() => {}),
    ),
  ),
};

function createNode(caller: unknown) {
  const schemas = defineProtocol({ echo: request({ echo: Json }, { echo: Json }) });
  const respond = reply(({ event }: any) => ({ echo: event.body.echo }));
  return setup({ schemas }).createMachine({
    on: { echo: { actions: [caller, respond] } },
  } as never);
}

const message = 'called process.exit(0)';

describe.each(Object.entries(callers))('process.exit in %s', (_, caller) => {
  const node = createNode(caller);
  const test = { node, workload: 'echo', nodeCount: 1 };

  it('fails the node in startNode', async () => {
    const started = startNode(node);
    const run = async () => {
      await started.ask({ type: 'echo', echo: 1 });
      await started.pass(1);
    };
    await expect(run()).rejects.toThrow(message);
  });

  it('fails the node in simulate', async () => {
    const { valid, summary } = await simulate({ ...test, timeLimit: 1 });
    expect([valid, summary]).toEqual([false, expect.stringContaining(message)]);
  });
});

// The model checker doesn't support promises.
it.each(Object.entries(callers).slice(0, 2))(
  'process.exit in %s fails the node in verify',
  async (_, caller) => {
    const { problem } = await verify({ node: createNode(caller), workload: 'echo', nodeCount: 1 });
    expect(problem).toContain(message);
  },
);
