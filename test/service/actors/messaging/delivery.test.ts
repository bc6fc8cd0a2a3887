import { expect, test } from '@jest/globals';
import { DeliverySequencer } from '../../../../src/service/actors/messaging/delivery.ts';

test('DeliverySequencer starts a new stream after 1,000 others, instead of remembering every machine', () => {
  const sequencer = new DeliverySequencer();
  const next = (machine: string) => sequencer.next({ machine, id: 'a' });
  const { stream } = next('first');
  for (let index = 0; index < 999; index++) next(`${index}`.repeat(100));
  expect(next('first')).toMatchObject({ stream, number: 2 });
  next('one more');
  expect(next('first')).toMatchObject({ stream: expect.not.stringMatching(stream), number: 1 });
});
