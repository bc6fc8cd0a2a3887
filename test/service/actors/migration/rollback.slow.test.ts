import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { assign, createMachine } from 'xstate';
import type { MachineModule, Migrate } from '../../../../src/service/actors/api/machine-module.ts';
import { planMigration } from '../../../../src/service/actors/migration/plan-migration.ts';
import { VersionedMap } from '../../../../src/replication/collections/versioned-map.ts';
import { ActorHostFixture } from '../../../support/actors/actor-host-fixture.ts';
import { runs } from '../../../support/runs.ts';

/** @param unit the size of a dollar in this version's balance */
const createAccount = (version: string | undefined, unit = 1, open = 'open') =>
  createMachine({
    id: 'account',
    ...(version !== undefined && { version }),
    context: { balance: 0 },
    initial: open,
    states: {
      [open]: { on: { freeze: 'frozen', close: 'closed', break: 'breaking' } },
      frozen: {},
      breaking: {
        after: {
          1: {
            guard: ({ context }) => {
              if (context.balance === 50 * unit && isBroken) throw new Error('Broken');
              return true;
            },
            target: open,
          },
        },
      },
      closed: { type: 'final' },
    },
    on: {
      deposit: {
        actions: assign({
          balance: ({ context, event }) => context.balance + event['dollars'] * unit,
        }),
      },
    },
  });
let isBroken = false;

const scale =
  (factors: Record<string, number>): Migrate =>
  ({ version = '', context }) =>
    factors[version] ? { context: { balance: context.balance * factors[version] } } : undefined;

async function openAccount(version: string | undefined, dollars = 50, migrate?: Migrate, unit = 1) {
  const fixture = new ActorHostFixture(createAccount(version, unit), migrate && { migrate });
  const deposit = (amount: number) =>
    fixture.send('ann', { type: 'deposit', dollars: amount } as never);
  const deploy = async (machine: typeof fixture.machine, module: MachineModule = {}) => {
    Object.assign(fixture, { machine, module });
    fixture.restart();
    await fixture.pass(0);
    const { status, context } = fixture.view('ann');
    return [status, (context as { balance: number }).balance];
  };
  await deposit(dollars);
  return { fixture, deposit, deploy };
}

const [v1, v2, v3] = [createAccount('1'), createAccount('2', 100), createAccount('3', 1000)];
const toCents = { migrate: scale({ 1: 100 }) };
const toMills = { migrate: scale({ 1: 1000, 2: 10 }) };

test.each([
  ['1', '2'],
  [undefined, '2'],
  ['f3a9', '07bc'],
])('version %s leaves an actor unchanged that the hook of %s changed', async (old, next) => {
  const { fixture, deposit, deploy } = await openAccount(old);
  const upgrade = () => deploy(createAccount(next, 100), { migrate: scale({ [old ?? '']: 100 }) });
  expect(await upgrade()).toEqual(['active', 5000]);
  const { text } = fixture.disk.get('ann')!;
  expect(await deploy(createAccount(old))).toEqual(['waiting', 5000]);
  await expect(deposit(0)).rejects.toThrow(`Waiting for machine version "${next}", whose migrate`);
  expect(fixture.disk.get('ann')).toMatchObject({ text, machineVersion: next });
  expect(await upgrade()).toEqual(['active', 5000]);
});

describe('the hook of an earlier version', () => {
  test.each<[string, Migrate]>([
    ['checks the version', scale({ 2: 0.01 })],
    ['ignores the version', ({ context }) => ({ context: { balance: context.balance / 100 } })],
    ['modifies its argument', ({ context }) => ((context.balance /= 100), { context })],
  ])('converts an actor back if it %s', async (_, migrate) => {
    const { deposit, deploy } = await openAccount('1');
    await deploy(v2, toCents);
    expect(await deploy(v1, { migrate })).toEqual(['active', 50]);
    await deposit(1);
    expect(await deploy(v2, toCents)).toEqual(['active', 5100]);
    expect(await deploy(v1)).toEqual(['waiting', 5100]);
  });

  test('accepts an actor as it is by returning its context for that version', async () => {
    const { deposit, deploy } = await openAccount('1');
    await deploy(v2, toCents);
    await deploy(v1, { migrate: ({ version, context }) => (version === '2' ? { context } : {}) });
    expect(await deposit(1)).toMatchObject({ context: { balance: 5001 } });
  });

  test.each<[string, Migrate]>([
    ['is for another version', scale({ 1: 100 })],
    ['converts every version', ({ context }) => ({ context: { balance: context.balance * 100 } })],
    ['adds a default', ({ context }) => ({ context: { notes: [], ...context } })],
  ])('leaves the actor blocked if it %s', async (_, migrate) => {
    const { deploy } = await openAccount('1');
    await deploy(v2, { migrate });
    const [, balance] = await deploy(v3, {
      migrate: ({ context }) => ({ context: { ...context, balance: context.balance * 10 } }),
    });
    expect(await deploy(v2, { migrate })).toEqual(['waiting', balance]);
  });

  describe.each<[string, Migrate]>([
    ['copies', ({ context }) => ({ context: { balance: context.balance * 100 } })],
    ['modifies', ({ context }) => ((context.balance *= 100), { context })],
  ])('that %s its argument', (_, migrate) => {
    test.each([
      ['1', 1, 'open'],
      ['1', 1, 'active'],
      ['2', 100, 'open'],
      ['2', 100, 'active'],
    ])(
      'does not convert an actor of version %s again (unit %i, state %s)',
      async (version, unit, open) => {
        const firstHook = version === '2' ? migrate : undefined;
        const { deposit, deploy } = await openAccount(version, 50, firstHook, unit);
        await deploy(v2, { migrate });
        await deploy(createAccount('3', 100, open), { renamed: { open } });
        await deposit(0);
        expect(await deploy(v2, { migrate })).toEqual(['active', 5000]);
      },
    );
  });
});

test.each<[string, string, MachineModule]>([
  ['has no hook', 'open', {}],
  ['returns nothing', 'open', { migrate: () => undefined }],
  ['returns an equal context', 'open', { migrate: ({ context }) => ({ context: { ...context } }) }],
  ['exports renamed', 'active', { renamed: { open: 'active' } }],
])('a rollback works if the later version %s', async (_, state, module) => {
  const { deposit, deploy } = await openAccount('1');
  await deploy(createAccount('2', 1, state), module);
  await deposit(1);
  await deploy(v1);
  expect(await deposit(1)).toMatchObject({ value: 'open', context: { balance: 52 } });
});

test('a rollback is blocked if the later hook entered another state', async () => {
  const { deploy } = await openAccount('1');
  await deploy(v2, { migrate: () => ({ value: 'frozen' }) });
  expect(await deploy(v1)).toEqual(['waiting', 50]);
  expect(await deploy(v1, { migrate: () => ({ value: 'open' }) })).toEqual(['active', 50]);
});

test('a hook never converts an actor that its own version created', async () => {
  const { deposit, deploy } = await openAccount('2', 50, toCents.migrate, 100);
  await deploy(v1);
  await deposit(0);
  expect(await deploy(v2, toCents)).toEqual(['active', 5000]);
  await deploy(v1);
  await deposit(0);
  expect(await deploy(v3, toMills)).toEqual(['active', 50_000]);
});

test.each([
  ['before', 50, 0],
  ['after', 0, 50],
])('a deposit to an empty account %s a rollback is converted correctly', async (_, ...amounts) => {
  const { deposit, deploy } = await openAccount('1', 0);
  await deploy(v2, toCents);
  await deposit(amounts[0]);
  await deploy(v1);
  await deposit(amounts[1]);
  expect(await deploy(v2, toCents)).toEqual(['active', 5000]);
});

const FORMAT_WARNING = /runs a context from the later version "\d+" without converting it/;

describe.each([
  ['created', () => openAccount('2', 0, toCents.migrate, 100)],
  ['migrated while it was empty', () => openAccount('1', 0)],
])('a rollback of an account that the later version %s', (_, open) => {
  async function openInCents() {
    const account = await open();
    await account.deploy(v2, toCents);
    await account.deposit(50);
    return account;
  }

  // A known issue. See `getFormatWarning` for why the account isn't blocked.
  test.failing('conserves money without a hook', async () => {
    const { deposit, deploy } = await openInCents();
    await deploy(v1);
    const isAccepted = await deposit(1).then(Boolean, () => false);
    expect(await deploy(v2, toCents)).toEqual(['active', isAccepted ? 5100 : 5000]);
  });

  test.each<[string, MachineModule, number]>([
    ['warns without a hook', {}, 1],
    ['warns if the hook skips it', { migrate: scale({}) }, 1],
    ['does not warn if the hook converts it', { migrate: scale({ 2: 0.01 }) }, 0],
    ['does not warn if the hook accepts it', { migrate: scale({ 2: 1 }) }, 0],
  ])('%s, in plan and in the log', async (__, module, count) => {
    const { fixture, deposit, deploy } = await openInCents();
    const expected = Array(count).fill(expect.stringMatching(FORMAT_WARNING));
    const state = { actors: VersionedMap.of([...fixture.disk]), sent: VersionedMap.of() };
    const plan = planMigration({ name: 'account', machine: v1, module }, state as never);
    expect(plan.warnings ?? []).toEqual(expected);
    await deploy(v1, module);
    await deposit(1);
    await deploy(v1, module);
    await deposit(1);
    expect(fixture.logs).toEqual(expected);
  });
});

describe('an account that any version creates, empties, and refills', () => {
  /** A hook's response to an actor from a later version. */
  type Policy = 'convert' | 'throw' | 'skip';
  type Deployment = [version: number, policy: Policy, newTotal: number | null];

  /** Version `own` stores a dollar as `2 ** own`. */
  const createHook =
    (own: number, policy: Policy): Migrate =>
    ({ version, context }) => {
      const steps = own - Number(version);
      if (steps < 0 && policy === 'throw') throw new Error('Unknown version');
      if (steps < 0 && policy === 'skip') return undefined;
      return { context: { balance: context.balance * 2 ** steps } };
    };

  async function expectBalances(first: number, dollars: number, deployments: Deployment[]) {
    const hook = createHook(first, 'throw');
    const { fixture, deposit, deploy } = await openAccount(`${first}`, dollars, hook, 2 ** first);
    let [total, latest] = [dollars, first];
    for (const [version, policy, newTotal] of deployments) {
      const module = { migrate: createHook(version, policy) };
      const [status, balance] = await deploy(createAccount(`${version}`, 2 ** version), module);
      latest = Math.max(latest, version);
      if (status === 'waiting' && version < latest && policy !== 'convert') continue;
      expect([status, balance]).toEqual(['active', total * 2 ** version]);
      if (newTotal === null) continue;
      await deposit(newTotal - total);
      total = newTotal;
    }
    expect(fixture.logs.join()).not.toMatch(FORMAT_WARNING);
  }

  test('conserves money if each hook converts it back or throws', async () => {
    const version = fc.integer({ min: 1, max: 4 });
    const policy = fc.constantFrom<Policy>('convert', 'throw');
    const deployment = fc.tuple(version, policy, fc.constantFrom(null, 0, 1, 50));
    const deployments = fc.array(deployment, { maxLength: 8 });
    const property = fc.asyncProperty(version, fc.nat(1), deployments, expectBalances);
    await fc.assert(property, { numRuns: runs(50, 200) });
  });

  // The same known issue, but without a warning, because version 2 left no mark in the lineage.
  test.failing.each<[number, Policy]>([
    [3, 'convert'],
    [1, 'skip'],
  ])('conserves money through two rollbacks (created by %i, %s)', (first, policy) =>
    expectBalances(first, 0, [
      [3, 'convert', null],
      [2, policy, 50],
      [1, 'skip', null],
    ]),
  );
});

test('an unnumbered version that never ran the actor cannot cause a second migration', async () => {
  const module = { migrate: scale({ red: 100, green: 100 }) };
  const { deposit, deploy } = await openAccount('red');
  await deploy(createAccount('green'));
  await deploy(createAccount('blue', 100), module);
  await deploy(createAccount('green'));
  await deposit(0);
  expect(await deploy(createAccount('blue', 100), module)).toEqual(['active', 5000]);
});

test('an earlier version cannot retry a migrated actor, and plan reports that', async () => {
  const { fixture, deploy } = await openAccount('1');
  await deploy(v2, toCents);
  isBroken = true;
  await fixture.send('ann', { type: 'break' });
  await fixture.pass(1);
  isBroken = false;
  expect(await deploy(v1)).toEqual(['error', 5000]);
  await expect(fixture.retry('ann')).rejects.toThrow('Waiting for machine version "2"');
  const state = { actors: VersionedMap.of([...fixture.disk]), sent: VersionedMap.of() };
  expect(planMigration({ name: 'account', machine: v1 }, state as never).waits).toMatchObject([
    { what: expect.stringContaining('Waiting for machine version "2"'), count: 1 },
  ]);
  await deploy(v2, toCents);
  expect(await fixture.retry('ann')).toMatchObject({ value: 'open', context: { balance: 5000 } });
  expect(await deploy(v1)).toEqual(['waiting', 5000]);
});

test('an earlier version shows a finished actor as finished', async () => {
  const { fixture, deploy } = await openAccount('1');
  await deploy(v2, toCents);
  await fixture.send('ann', { type: 'close' });
  expect(await deploy(v1)).toEqual(['done', 5000]);
  expect(await deploy(v2, toCents)).toEqual(['done', 5000]);
});

test('any sequence of deployments and rollbacks conserves money', async () => {
  // Version 2 keeps the unit of its predecessor.
  const units: Record<string, number> = { 1: 1, 2: 1, 3: 128, 10: 512, 11: 1024 };
  const deployment = fc.record({
    version: fc.constantFrom(...Object.keys(units)),
    convertsBack: fc.boolean(),
    dollars: fc.option(fc.nat(9)),
  });
  const property = fc.asyncProperty(fc.array(deployment, { maxLength: 8 }), async (steps) => {
    const { deposit, deploy } = await openAccount('1');
    let [total, unit] = [50, 1];
    let changedBy = 0;
    for (const { version, convertsBack, dollars } of steps) {
      const next = units[version] as number;
      const factors = Object.entries(units)
        .filter(([, other]) => other < next || (convertsBack && other > next))
        .map(([name, other]) => [name, next / other]);
      const module = factors.length > 0 ? { migrate: scale(Object.fromEntries(factors)) } : {};
      const converts = unit < next || (unit > next && convertsBack);
      if (converts) [unit, changedBy] = [next, Number(version)];
      const isBlocked = changedBy > Number(version);
      const [status, balance] = await deploy(createAccount(version, next), module);
      expect(balance).toBe(total * unit);
      expect(status).toBe(isBlocked ? 'waiting' : 'active');
      if (isBlocked || dollars === null) continue;
      await deposit(dollars);
      total += dollars;
    }
  });
  const skipsVersion = ['11', '3', '1'].map((version) => {
    return { version, convertsBack: version === '3', dollars: 1 };
  });
  await fc.assert(property, { numRuns: runs(100), examples: [[skipsVersion]] });
});

test('any sequence of rollbacks to a hook converts an actor at most once', async () => {
  const scenario = fc.record({
    isCreatedInCents: fc.boolean(),
    checksVersion: fc.boolean(),
    modifiesArgument: fc.boolean(),
    laterState: fc.constantFrom('open', 'active'),
    steps: fc.array(fc.tuple(fc.constantFrom('2', '3'), fc.option(fc.nat(9))), {
      minLength: 2,
      maxLength: 6,
    }),
  });
  const property = fc.asyncProperty(scenario, async (options) => {
    const { isCreatedInCents, checksVersion, modifiesArgument, laterState, steps } = options;
    const migrate: Migrate = ({ version, context }) => {
      if (checksVersion && version !== '1') return undefined;
      const converted = { balance: context.balance * 100 };
      return { context: modifiesArgument ? Object.assign(context, converted) : converted };
    };
    const { deposit, deploy } = await (isCreatedInCents
      ? openAccount('2', 50, migrate, 100)
      : openAccount('1'));
    await deploy(v2, { migrate });
    let total = 50;
    // Version 3 keeps the unit and has no hook.
    for (const [version, dollars] of steps) {
      const result = await (version === '2'
        ? deploy(v2, { migrate })
        : deploy(createAccount('3', 100, laterState), { renamed: { open: laterState } }));
      expect(result).toEqual(['active', total * 100]);
      if (dollars === null) continue;
      await deposit(dollars);
      total += dollars;
    }
  });
  await fc.assert(property, { numRuns: runs(30, 200) });
});
