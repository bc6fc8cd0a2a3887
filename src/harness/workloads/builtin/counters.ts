import { Type } from 'typebox';
import { replyOf } from '../../../node/wire/schemas.ts';
import { CounterChecker } from '../../checkers/workloads/counter-checker.ts';
import type { Random } from '../../cluster/time/random.ts';
import { AnyInteger } from '../../history/any-integer.ts';
import type { Operation, Workload } from '../workload.ts';
import { finalReads, noArgumentSchema, oneRequest } from '../generators/common.ts';

/** Creates a counter workload whose `add` and `read` operations come from `generateOperation`. */
function createCounterWorkload(
  name: string,
  generateOperation: (random: Random) => Operation,
): Workload {
  return {
    name,
    noun: 'operation',
    isShared: true,
    replies: {
      add: replyOf('add_ok', {}),
      read: replyOf('read_ok', { value: AnyInteger }),
    },
    operations: {
      add: { asked: Type.Integer(), outcome: Type.Integer() },
      read: { asked: noArgumentSchema, outcome: AnyInteger },
    },
    distrustsErrors: true,
    reading: new Set(['read']),
    hasFinalOperations: true,
    createSession: () =>
      oneRequest(
        ({ f, value }) => (f === 'add' ? { type: 'add', delta: value } : { type: 'read' }),
        ({ f, value }, reply) => (f === 'read' ? reply.value : value),
      ),
    createSource: ({ random }) => ({
      next: () => generateOperation(random),
      nextFinal: finalReads(),
    }),
    createChecker: () => new CounterChecker(),
  };
}

/**
 * Returns a read or an add of -5 to 4 with equal probability, as in Maelstrom's counter workloads.
 */
function generateAddOrRead(random: Random): Operation {
  return random.below(1) < 0.5
    ? { f: 'read', value: null }
    : { f: 'add', value: random.index(10) - 5 };
}

/**
 * Clients increment and read a grow-only counter (G-Counter). Negative deltas are resampled, as in
 * Maelstrom.
 */
export const gCounterWorkload = createCounterWorkload('g-counter', (random) => {
  for (;;) {
    const operation = generateAddOrRead(random);
    if (operation.f === 'read' || (operation.value as number) >= 0) return operation;
  }
});

/** Clients increment, decrement, and read a counter (PN-Counter). */
export const pnCounterWorkload = createCounterWorkload('pn-counter', generateAddOrRead);
