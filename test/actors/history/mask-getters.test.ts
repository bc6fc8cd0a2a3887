import { expect, test } from '@jest/globals';
import { maskRecordedErrors } from '../../../src/actors/masking/mask-errors.ts';
import { pack, unpack } from '../../../src/actors/values/serialization.ts';
import { SENT_ERROR } from '../../support/actors/sent-error.ts';

test.each([
  ['card', '(hidden)'],
  ['pin', 'ade-up-number'],
])("if %s is masked, a sent error's getter is recorded as %s", (name, digits) => {
  const received = unpack(SENT_ERROR);
  const [{ error }] = unpack(maskRecordedErrors(pack({ events: [received] }), [name])).events;
  expect([error.digits, error.status]).toEqual([digits, 402]);
});
