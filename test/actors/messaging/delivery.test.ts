import { expect, test } from '@jest/globals';
import { DeliverySequencer } from '../../../src/actors/state/delivery.ts';
import { getShardIndex } from '../../../src/actors/postgres/tables/layout.ts';

test('DeliverySequencer starts a new stream after 1,000 others, instead of remembering every machine', () => {
  const sequencer = new DeliverySequencer();
  const next = (machine: string) => sequencer.next({ machine, id: 'a' });
  const { stream } = next('first');
  for (let index = 0; index < 999; index++) next(`${index}`.repeat(100));
  expect(next('first')).toMatchObject({ stream, number: 2 });
  next('one more');
  expect(next('first')).toMatchObject({ stream: expect.not.stringMatching(stream), number: 1 });
});

test.each([
  ['short IDs', 'a'],
  ['long IDs', 'x'.repeat(400)],
  ['IDs that look like digests', 'sha256:'],
  ['IDs with NUL', '\0'],
  ['IDs with a lone surrogate', '\uD800'],
])('DeliverySequencer sends each stream to one shard for %s', (_, prefix) => {
  const sequencer = new DeliverySequencer();
  const ids = Array.from({ length: 200 }, (__, index) => prefix + index);
  const pairs = ids.map(
    (id) => `${sequencer.next({ machine: 'a', id }).stream} ${getShardIndex(id, 16)}`,
  );
  expect(new Set(pairs).size).toBe(16);
});
