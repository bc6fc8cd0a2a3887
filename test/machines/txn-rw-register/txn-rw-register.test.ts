import { describe, expect, it } from '@jest/globals';
import fc from '../../support/fast-check.ts';
import type { MicroOperations } from '../../../src/replication/gossip/crdts/micro-operations.ts';
import type { TransactionWrites } from '../../../src/replication/gossip/crdts/map-entries.ts';
import { Registers } from '../../../src/replication/gossip/crdts/registers.ts';
import node from '../../../machines/txn-rw-register/txn-rw-register.ts';
import type { Json } from '../../../src/node/wire/message.ts';
import { describeClientSpecification } from '../../support/client-specification.ts';
import { txnRequest } from '../../support/txn-request.ts';

type RegistersModel = Record<string, Json>;
const withValue = (kept: RegistersModel, key: string, value: Json) => ({ ...kept, [key]: value });
const txn = txnRequest<RegistersModel>;

describeClientSpecification<RegistersModel>({
  node,
  start: {},
  requests: {
    read: txn([['r', 1, null]], (kept) => ({ kept, txn: [['r', 1, kept[1] ?? null]] })),
    writeTwice: txn(
      [
        ['r', 1, null],
        ['w', 1, 8],
        ['r', 1, null],
        ['w', 1, 9],
        ['w', 2, 7],
      ],
      (kept) => ({
        kept: withValue(withValue(kept, '1', 9), '2', 7),
        txn: [
          ['r', 1, kept[1] ?? null],
          ['w', 1, 8],
          ['r', 1, 8],
          ['w', 1, 9],
          ['w', 2, 7],
        ],
      }),
    ),
    write: txn([['w', 1, 5]], (kept) => ({ kept: withValue(kept, '1', 5), txn: [['w', 1, 5]] })),
    empty: txn([], (kept) => ({ kept, txn: [] })),
  },
  malformed: { type: 'txn', txn: [['x', 1, 2]] },
});

const keys = [1, 2, 3];
const writes: fc.Arbitrary<TransactionWrites> = fc.record({
  time: fc.integer({ min: 1, max: 5 }),
  by: fc.constantFrom('n0:1', 'n1:1', 'n2:1'),
  writes: fc
    .uniqueArray(fc.constantFrom(...keys), { minLength: 1 })
    .chain((writtenKeys) =>
      fc.tuple(...writtenKeys.map((key) => fc.tuple(fc.constant(key), fc.nat(9)))),
    ),
});
/** Valid transaction histories, in which a node never uses the same timestamp twice. */
const history = fc.uniqueArray(writes, { maxLength: 12, selector: (w) => `${w.time} ${w.by}` });
const readAll = (registers: Registers) =>
  registers.answer(keys.map((key) => ['r', key, null])).map(([, , value]) => value);

/** Computes the last written value of each key from the full history. */
function expected(transactions: readonly TransactionWrites[]): Json[] {
  const sorted = transactions.toSorted((a, b) => a.time - b.time || (a.by < b.by ? -1 : 1));
  return keys.map((key) => {
    const values = sorted.flatMap((t) => t.writes.filter(([written]) => written === key));
    return values.at(-1)?.[1] ?? null;
  });
}

describe('registers', () => {
  it('converge to the write with the latest timestamp, regardless of order and batching', () => {
    fc.assert(
      fc.property(history, fc.infiniteStream(fc.nat()), (transactions, order) => {
        const shuffled = transactions
          .map((transaction) => [order.next().value as number, transaction] as const)
          .toSorted(([a], [b]) => a - b)
          .map(([, transaction]) => transaction);
        const half = Math.floor(shuffled.length / 2);
        const partial = Registers.empty.appendAll(shuffled.slice(0, half));
        const complete = partial.appendAll(shuffled.slice(half));
        expect(readAll(partial)).toEqual(expected(shuffled.slice(0, half)));
        expect(readAll(complete)).toEqual(expected(transactions));
        // Appending to one version must not affect another.
        const branch = partial.appendAll([
          { time: 9, by: 'n9:1', writes: keys.map((key) => [key, key]) },
        ]);
        expect(readAll(branch)).toEqual(keys);
        expect(readAll(complete)).toEqual(expected(transactions));
      }),
    );
  });
});

describe('a transaction', () => {
  const operations: MicroOperations = [
    ['w', 1, 5],
    ['r', 1, null],
    ['w', 1, 6],
    ['r', 2, null],
  ];

  it('reads its own writes and publishes only its final write to each key', () => {
    const registers = Registers.empty.appendAll([{ time: 4, by: 'n1:1', writes: [[2, 8]] }]);
    expect(registers.answer(operations)).toEqual([
      ['w', 1, 5],
      ['r', 1, 5],
      ['w', 1, 6],
      ['r', 2, 8],
    ]);
    expect(registers.writesOf(operations, 'n0:1')).toEqual({
      time: 5,
      by: 'n0:1',
      writes: [[1, 6]],
    });
  });

  it('creates no log entry if it is read-only', () => {
    expect(Registers.empty.writesOf([['r', 1, null]], 'n0:1')).toBeUndefined();
  });
});
