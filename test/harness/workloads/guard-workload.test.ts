import { describe, expect, it, jest } from '@jest/globals';
import { play, simulate, verify } from 'maelstate/testing';
import {
  defineWorkload,
  finalReads,
  linearizable,
  oneRequest,
  replyOf,
  Type,
} from 'maelstate/workload';
import node from '../../../machines/echo/echo.ts';

/** Creates a correct workload that passes the result of each of its functions through `visit`. */
function createWorkload(visit: <T>(place: string, result: T) => T) {
  const request = { type: 'echo', echo: 'a' };
  const model = { name: 'm', initial: 0, describe: String, step: () => visit('step', 0) };
  return defineWorkload({
    name: 'mine',
    replies: { echo: replyOf('echo_ok', { echo: Type.String() }) },
    operations: { echo: {}, read: {} },
    reading: new Set(['read']),
    hasFinalOperations: true,
    setUp: () => visit('setUp', request),
    createSession: () =>
      visit(
        'createSession',
        oneRequest(
          () => visit('toRequest', request),
          () => visit('toValue', null),
        ),
      ),
    createSource() {
      const nextFinal = finalReads();
      return visit('createSource', {
        next: () => visit('next', { f: 'echo', value: null }),
        nextFinal: (worker: number) => visit('nextFinal', nextFinal(worker)),
        observe: () => visit('observe', undefined),
      });
    },
    createChecker() {
      const checker = linearizable(model, { input: () => visit('input', 0) });
      return visit('createChecker', {
        ...checker,
        end: () => visit('end', undefined),
        conclude: () => visit('conclude', checker.conclude()),
      });
    },
  });
}

const schedule = [{ kind: 'kill' as const, nodes: ['n0'], from: 0.2, to: 0.4 }];

/** The check of the final operations follows the verdict, so it reports an error as a warning. */
async function verifyOrThrow(workload: ReturnType<typeof createWorkload>) {
  const emitWarning = jest.spyOn(process, 'emitWarning').mockImplementation(() => {});
  try {
    await verify({ node, workload, nodeCount: 1, operations: 1 });
    const [, error] = emitWarning.mock.calls.join('\n').split('depend on the history. ');
    if (error) throw new Error(error);
  } finally {
    emitWarning.mockRestore();
  }
}

describe.each<[string, (workload: ReturnType<typeof createWorkload>) => Promise<unknown>]>([
  ['simulate', (workload) => simulate({ node, workload, nodeCount: 1, timeLimit: 0.6, schedule })],
  ['verify', verifyOrThrow],
  ['play', async (workload) => play({ node, workload, choices: 'start 1\nask n0 echo' })],
])('%s with a custom workload', (_, run) => {
  it('reports the line of an error in the first or last call of any function', async () => {
    await run(createWorkload((__, result) => result)); // The first simulation adds trial runs.
    const calls: string[] = [];
    await run(createWorkload((place, result) => (calls.push(place), result)));
    expect(calls).toEqual(expect.arrayContaining(['step', 'toValue', 'nextFinal']));
    const indices = calls.flatMap((place) => [calls.indexOf(place), calls.lastIndexOf(place)]);
    for (const index of new Set(indices)) {
      let count = 0;
      const workload = createWorkload((place, result) => {
        if (count++ === index) throw new Error(`typo in ${place}`);
        return result;
      });
      await expect(run(workload)).rejects.toThrow(
        new RegExp(
          `^Error in workload "mine": \\w+\\(\\) threw Error: typo in ${calls[index]}\\n.*guard-workload.test.ts:\\d+`,
        ),
      );
    }
  });

  it.each(['createSession', 'toRequest', 'createSource', 'createChecker', 'conclude'])(
    'reports that %s returns nothing',
    async (broken) => {
      const workload = createWorkload((place, result) =>
        place === broken ? (undefined as never) : result,
      );
      await expect(run(workload)).rejects.toThrow(/^Error in workload "mine": \w+\(\) must/);
    },
  );
});
