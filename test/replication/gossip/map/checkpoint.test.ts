import { expect, it } from '@jest/globals';
import { counterLayout } from '../../../../src/replication/gossip/crdts/counter-map.ts';
import { parseStreamedState } from '../../../../src/replication/gossip/crdts/map-state.ts';
import { toBlocks } from '../../../../src/replication/gossip/crdts/register-blocks.ts';
import { Registers } from '../../../../src/replication/gossip/crdts/registers.ts';
import fc from '../../../support/fast-check.ts';
import { runs } from '../../../support/runs.ts';

const version = { 'n0:1': 1 };
const TTL_MS = 1e12;
const STARTS = ['', 'a', 'a b', '"', '\\', '[', '\n', '\uD83D', '😀', 'a long key of a room/'];

const store = (registers: Registers) =>
  JSON.parse(JSON.stringify([...toBlocks(registers.listRegisters())]));

/** Batches this large rebuild the trees, and their times differ in every byte. */
const anyBatch = fc.record({
  isReloaded: fc.boolean(),
  writes: fc.array(
    fc.record({
      key: fc.tuple(fc.constantFrom(...STARTS), fc.nat(30)).map((parts) => parts.join('')),
      amount: fc.constantFrom(undefined, 0, 1, 2),
      time: fc.tuple(fc.nat(40), fc.nat(255)).map(([shift, byte]) => byte * 2 ** shift),
      by: fc.constantFrom('n0:1', 'n1:1'),
    }),
    { maxLength: 400, size: 'max' },
  ),
});

it('a checkpoint keeps the values of a map, and the order in which they expire', () => {
  const empty = Registers.withClock(TTL_MS, counterLayout);
  const check = (batches: (typeof anyBatch extends fc.Arbitrary<infer T> ? T : never)[]) => {
    let registers = empty;
    const winners = new Map<string, (typeof batches)[0]['writes'][0]>();
    for (const { isReloaded, writes } of batches) {
      registers = registers.appendAll(
        writes.map(({ key, amount, time, by }) => ({
          time,
          by,
          writes: [amount === undefined ? [[key, 'share']] : [[key, 'share'], amount]],
        })),
      );
      for (const write of writes) {
        const { time = -1, by = '' } = winners.get(write.key) ?? {};
        if (write.time > time || (write.time === time && write.by > by))
          winners.set(write.key, write);
      }
      if (!isReloaded) continue;
      const state = parseStreamedState({ version, items: store(registers) })!;
      const loaded = empty.mergeRegisters(state.registers, state);
      expect(loaded.weights.current).toBe(registers.weights.current);
      registers = loaded;
    }
    for (const cutoff of [-100, 2 ** 8, 2 ** 20, 2 ** 33, 2 ** 42, 2 ** 48]) {
      const nowMs = TTL_MS + Math.floor(cutoff / 100);
      registers = registers.raiseTime(nowMs).forgetExpired(Infinity);
      const live = [...winners.values()].filter(({ time }) => time > (nowMs - TTL_MS) * 100);
      const keys = live.filter(({ amount }) => amount).map(({ key }) => key);
      expect(JSON.stringify([registers.keyCount, registers.index!.list(registers, '')])).toBe(
        JSON.stringify([
          live.length,
          keys.toSorted().map((key) => [key, winners.get(key)!.amount]),
        ]),
      );
    }
  };
  fc.assert(fc.property(fc.array(anyBatch, { maxLength: 4 }), check), { numRuns: runs(20, 1000) });
});

it('a damaged checkpoint is rejected', () => {
  const writes = Array.from({ length: 3000 }, (_, key) => [key, null]);
  const items = store(Registers.withClock().appendAll([{ time: 1, by: 'n0:1', writes }]));
  expect(parseStreamedState({ version, items })!.registers).toHaveLength(3000);
  const [first, ...rest] = items;
  const damaged = [
    items.toReversed(),
    [first, ...items],
    [null, ...rest],
    ...Object.keys(first).map((name) => [{ ...first, [name]: undefined }, ...rest]),
    ...['keys', 'values', 'times', 'by', 'origins', 'weights'].map((name) => [
      { ...first, [name]: first[name].slice(1) },
      ...rest,
    ]),
  ];
  for (const each of damaged) expect(parseStreamedState({ version, items: each })).toBeUndefined();
});
