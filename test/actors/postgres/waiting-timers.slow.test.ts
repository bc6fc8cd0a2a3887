import { expect, test } from '@jest/globals';
import { assign, createMachine } from 'xstate';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { waitUntil } from '../../support/wait-until.ts';

describeOnPostgres('the timer of a waiting actor', () => {
  const postgres = usePostgres();

  test('fires without a request after migrate and its step have each failed once', async () => {
    const calls = { migrate: 0, step: 0, bill: 0 };
    const price = () => (++calls.step === 1 ? new WeakMap() : 9);
    const states = {
      trial: { after: { 5000: 'billing' } },
      billing: { entry: [assign({ price }), () => calls.bill++] },
    };
    const create = (version: string) =>
      createMachine({ id: 'plan', version, context: {}, initial: 'trial', states } as never);
    const first = await postgres.start({ default: create('1') });
    await first.start('a');
    await first.close();
    const convert = () => {
      if (++calls.migrate === 1) throw new Error('The prices are not loaded yet');
    };
    await postgres.start({ default: create('2'), migrate: { 2: convert } });
    await waitUntil(() => calls.bill > 0);
    expect(calls).toEqual({ migrate: 3, step: 2, bill: 1 });
  }, 60_000);
});
