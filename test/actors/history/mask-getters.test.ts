import { expect, jest, test } from '@jest/globals';
import { maskRecordedErrors } from '../../../src/actors/masking/mask-errors.ts';
import { pack, unpack } from '../../../src/actors/values/serialization.ts';

class DeclinedError extends Error {
  card = 'made-up-number';
  get digits() {
    return this.card.slice(1);
  }
  get status() {
    return 402;
  }
}

test.each([
  ['card', '(hidden)'],
  ['pin', 'ade-up-number'],
])("if %s is masked, a sent error's getter is recorded as %s", async (name, digits) => {
  jest.resetModules(); // Only the sender knows the class.
  const sender = await import('../../../src/actors/values/serialization.ts');
  const event = { type: 'fail', error: new DeclinedError() };
  const received = unpack(sender.pack(event, {}, { sendsGetters: true }), {}, false);
  const [{ error }] = unpack(maskRecordedErrors(pack({ events: [received] }), [name])).events;
  expect([error.digits, error.status]).toEqual([digits, 402]);
});
