import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { assign, fromPromise, setup } from 'xstate';
import type { MigrationSteps } from '../../../src/actors/api/machine-module.ts';

const DAY = 24 * 3600 * 1000;
const MONTH = 30 * DAY;
const CUSTOMERS = 40;

/**
 * Creates an idempotent payment provider that cycles through failing, hanging, responding slowly,
 * and succeeding.
 */
function createProvider() {
  /** The time of the first charge for each idempotency key. */
  const charged = new Map<string, number>();
  let callCount = 0;
  const charge = fromPromise<void>(async ({ input }) => {
    const { key } = input as { key: string };
    const outcome = callCount++ % 4;
    if (outcome === 0) throw new Error('the provider is away');
    if (!charged.has(key)) charged.set(key, Date.now());
    if (outcome === 1) await new Promise(() => {}); // charges, but never responds
    if (outcome === 2) await new Promise((resolve) => setTimeout(resolve, 5000));
  });
  return { charged, charge };
}

/**
 * Creates a subscription machine. The second argument names its charging and paid states.
 */
const createSubscription = (
  { charge }: ReturnType<typeof createProvider>,
  [due, paid]: string[],
  version: string,
) =>
  setup({ types: { context: {} as { months: number } }, actors: { charge } }).createMachine({
    id: 'subscription',
    version,
    context: { months: 0 },
    initial: due as string,
    states: {
      [due as string]: {
        invoke: {
          src: 'charge',
          input: ({ context, self }) => ({ key: `${self.id}-${context.months}` }),
          onDone: {
            target: paid as string,
            actions: assign({ months: ({ context }) => context.months + 1 }),
          },
          onError: 'refused',
        },
      },
      [paid as string]: { after: { [MONTH]: due as string } },
      refused: { after: { 60_000: due as string } },
    },
  });

test('subscriptions are charged once a month and on time across crashes, upgrades, and provider failures', async () => {
  const provider = createProvider();
  const limits = { charge: { concurrency: 10, timeoutMs: 30_000 } };
  /** Creates the last of these versions, each of which is given by the names of its states. */
  const createModule = (...versions: string[][]) => {
    const migrate: MigrationSteps = {};
    for (const [index, names] of versions.slice(1).entries())
      migrate[index + 2] = ({ value }) => {
        const renamed = names[versions[index]!.indexOf(value as string)];
        return renamed === undefined ? undefined : { renamed };
      };
    const machine = createSubscription(provider, versions.at(-1)!, `${versions.length}`);
    return { default: machine, migrate, limits };
  };
  const first = ['charging', 'active'];
  const next = ['billing', 'subscribed'];
  let subscriptions = startActors(createModule(first));
  for (let id = 0; id < CUSTOMERS; id++) await subscriptions.start(`${id}`);
  for (let kill = 0; kill < 50; kill++) {
    // Concentrate the crashes around the end of each month, when the charges run.
    await subscriptions.pass(kill % 5 === 0 ? MONTH - 4 * 20_000 : 20_000);
    if (kill === 21) subscriptions = await subscriptions.restart(createModule(first, next));
    else if (kill === 33)
      subscriptions = await subscriptions.restart(createModule(first, next, first));
    else await subscriptions.restart();
  }
  await subscriptions.pass(DAY);
  const { charged } = provider;
  const getChargeTimes = (id: number) =>
    [...charged].filter(([key]) => key.startsWith(`${id}-`)).map(([, time]) => time);
  for (let id = 0; id < CUSTOMERS; id++) {
    const times = getChargeTimes(id);
    const { context } = await subscriptions.get(`${id}`);
    expect(times).toHaveLength(context.months);
    expect(times.length).toBeGreaterThan(9);
    const gaps = times.slice(1).map((time, index) => time - (times[index] as number));
    expect(Math.min(...gaps)).toBeGreaterThan(MONTH - DAY / 2);
    expect(Math.max(...gaps)).toBeLessThan(MONTH + DAY / 2);
  }
});
