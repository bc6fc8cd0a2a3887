import { expect, test } from '@jest/globals';
import { MAX_BATCH_LENGTH } from '../../../src/actors/state/change-size.ts';
import { createMachine, fromPromise } from 'xstate';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

class Money {
  toJSON() {
    return '9.00';
  }
}

class RequestHeaders {
  toJSON() {
    return { authorization: 'made-up-token' };
  }
}

test.each([
  ['records a result with a decimal', { card: new Money() }, { total: '9.00', card: '(hidden)' }],
  ['omits a result with any other class instance', { headers: new RequestHeaders() }, undefined],
  ['omits a large result with a decimal', { text: 'x'.repeat(MAX_BATCH_LENGTH) }, undefined],
])('the history %s', async (_, fields, expected) => {
  const src = fromPromise(async () => ({ total: new Money(), ...fields }));
  const fixture = new ActorHostFixture(createMachine({ invoke: { src } }), { redact: ['card'] });
  await fixture.start('1');
  const [done] = JSON.parse(fixture.changes.at(-1)?.happened as string).events;
  expect(done.type).toMatch(/^xstate.done.actor/);
  expect(done.output).toEqual(expected);
});
