import { expect, it } from '@jest/globals';
import { Budget } from '../../../src/harness/fuzzer/budget.ts';
import { shrink } from '../../../src/harness/fuzzer/shrink.ts';
import { completeOptions } from '../../../src/harness/runner/test-options.ts';
import {
  createPlainReply,
  type PlainMessageHandler,
  createPlainProgram,
} from '../../support/plain/plain-program.ts';
import { createCorrectProgram } from '../../support/plain/correct-node.ts';

const createOptions = (workload: string, rate: number) => ({
  ...completeOptions({ workload, seed: 1 }),
  nodeCount: 2,
  concurrency: 5,
  timeLimit: 5,
  quietTime: 1,
  rate,
});

it('shrink reduces a Kafka failure to a few operations and single-key assigns', async () => {
  const program = createCorrectProgram('kafka', {
    poll: ({ msgs }) => ({
      msgs: Object.fromEntries(
        Object.entries<[number, number][]>(msgs).map(([key, log]) => [
          key,
          log.filter(([offset]) => offset !== 1),
        ]),
      ),
    }),
  });
  const failing = { options: createOptions('kafka', 20), program };
  const shrunk = await shrink(failing, new Budget({ runs: 2000, seconds: 60 }));
  const { operations = [] } = shrunk.options;
  expect(shrunk.isSmallest).toBe(true);
  expect(operations.length).toBeGreaterThan(0);
  expect(operations.length).toBeLessThanOrEqual(6);
  const assigns = operations.filter(({ f }) => f === 'assign');
  for (const { value } of assigns) expect(value).toHaveLength(1);
});

/** Creates a node that loses the second element of a list when a third is appended. */
function createLossyListNode(): PlainMessageHandler {
  const lists = new Map<number, number[]>();
  return (_node, src, body) => {
    const txn = (body.txn as [string, number, number][]).map(([f, key, value]) => {
      const list = lists.get(key) ?? [];
      if (f === 'r') return [f, key, list.length > 0 ? list : null];
      lists.set(key, list.length === 2 ? [list[0] as number, value] : [...list, value]);
      return [f, key, value];
    });
    return [createPlainReply(src, body, { txn })];
  };
}

it('shrink removes the micro-operations that a transaction failure does not need', async () => {
  const failing = {
    options: createOptions('txn-list-append', 50),
    program: createPlainProgram(['txn'], createLossyListNode),
  };
  const shrunk = await shrink(failing, new Budget({ runs: 3000, seconds: 60 }));
  const { operations = [] } = shrunk.options;
  const microOperations = operations.flatMap(({ value }) => value);
  expect(shrunk.isSmallest).toBe(true);
  expect(microOperations.length).toBeGreaterThan(0);
  expect(microOperations.length).toBeLessThanOrEqual(8);
  for (const { value } of operations) expect(value).not.toHaveLength(0);
});
