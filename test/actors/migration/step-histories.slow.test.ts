import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { assign, sendTo } from 'xstate';
import type { Migrate, MigrationSteps } from '../../../src/actors/api/machine-module.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { createOrder } from '../../support/actors/deployments.ts';
import { runs } from '../../support/runs.ts';

/*
 * The right context is known by construction. Step 9 appends "/9" to each item of an order and of
 * its child, and a release with the steps 9 and 10 adds items as "tea/9/10". So a missing, repeated,
 * or reordered conversion shows in every item, while every step leaves an empty order equal.
 */

interface Release {
  version: number;
  steps: number[];
  /** A project exports a table from its first step on. */
  hasTable: boolean;
}

const IDS = ['a', 'b', 'c'];

const histories = fc.array(
  fc.record({
    // A rollback redeploys any earlier release with `down` steps. A standby runs one without them.
    kind: fc.constantFrom('step', 'step', 'edit', 'rollback', 'standby'),
    release: fc.nat(20),
    /** Whether the process crashes before it has migrated the idle actors. */
    isBrief: fc.boolean(),
    requests: fc.array(
      fc.tuple(fc.constantFrom(...IDS), fc.constantFrom('add', 'add', 'touch', 'fail')),
      { maxLength: 3 },
    ),
  }),
  { maxLength: 12, size: 'max' },
);
type History = typeof histories extends fc.Arbitrary<infer T> ? T : never;

const getItem = ({ steps }: Release) => ['tea', ...steps].join('/');

function convert(convertItem: (item: string) => string): Migrate {
  const convertContext = ({ items }: { items: string[] }) => ({ items: items.map(convertItem) });
  return ({ context, children = [] }) => ({
    context: convertContext(context),
    children: children.map((child) => ({ ...child, context: convertContext(child.context) })),
  });
}

/** @param others the releases whose actors the module must be able to run */
function createModule(release: Release, others: Release[]) {
  if (![release, ...others].some(({ hasTable }) => hasTable)) return {};
  const migrate: MigrationSteps = {};
  // A later release without a table doesn't declare its format, so a rollback must accept it.
  for (const { version, hasTable } of others)
    if (!hasTable && version > release.version) migrate[version] = { down: () => undefined };
  for (const key of others.flatMap(({ steps }) => steps))
    migrate[key] = {
      down: convert((item) => (item.endsWith(`/${key}`) ? item.replace(/\/\d+$/, '') : 'corrupt')),
    };
  for (const key of release.steps) migrate[key] = convert((item) => `${item}/${key}`);
  return { migrate };
}

/** @param outage makes the timer of the `fail` event throw */
function createMachine(release: Release, outage: { isActive: boolean }) {
  const add = assign({ items: ({ context }) => [...context['items'], getItem(release)] });
  const check = assign(() => {
    if (outage.isActive) throw new Error('Outage');
    return {};
  });
  const parcel = createOrder({ context: { items: [] }, on: { add: { actions: add } } });
  const config = {
    version: `${release.version}`,
    context: { items: [] },
    invoke: { id: 'parcel', src: 'parcel' },
    on: {
      add: { target: '.open', actions: [add, sendTo('parcel', { type: 'add' })] },
      touch: '.open',
      fail: '.checking',
    },
    initial: 'open',
    states: {
      open: {},
      checking: { after: { 1: { target: 'open', actions: check } } },
      // Some deployments also change the outline.
      [`unused${release.version % 3}`]: {},
    },
  };
  return createOrder(config, { actors: { parcel } });
}

const createCounts = () => ({ served: 0, blocked: 0, retried: 0 });

async function runHistory(
  history: History,
  counts: ReturnType<typeof createCounts>,
  injectBug?: (fixture: ActorHostFixture) => void,
): Promise<void> {
  // The versions pass 10, where numeric and alphabetical order differ.
  let current: Release = { version: 7, steps: [], hasTable: false };
  const releases = [current];
  const outage = { isActive: false };
  const fixture = new ActorHostFixture(createMachine(current, outage));
  const sizes = new Map<string, number>();

  async function request(id: string, type: string, release: Release, mayBlock: boolean) {
    const before = fixture.disk.get(id);
    try {
      if (before?.status === 'error') {
        await fixture.retry(id);
        counts.retried++;
      }
      await fixture.send(id, { type });
    } catch (error) {
      if (!mayBlock || !String(error).includes('Waiting for')) throw error;
      expect(fixture.disk.get(id)?.text).toBe(before?.text);
      counts.blocked++;
      return;
    }
    const length = (sizes.get(id) ?? 0) + Number(type === 'add');
    sizes.set(id, length);
    const context = { items: Array.from({ length }, () => getItem(release)) };
    expect(fixture.snapshot(id)).toMatchObject({
      context,
      children: { parcel: { snapshot: { context } } },
    });
    counts.served++;
    if (type !== 'fail') return;
    outage.isActive = true;
    await fixture.pass(1);
    outage.isActive = false;
  }

  function start(release: Release, isStandby: boolean) {
    const module = createModule(release, isStandby ? [] : releases);
    injectBug?.(fixture);
    Object.assign(fixture, { machine: createMachine(release, outage), module }).restart(true);
  }

  await request('a', 'add', current, false);
  for (const { kind, release: index, isBrief, requests } of history) {
    let release = releases[index % releases.length] as Release;
    if (kind === 'step' || kind === 'edit') {
      const latest = releases.at(-1) as Release;
      const version = latest.version + 1;
      const steps = kind === 'step' ? [...current.steps, version] : current.steps;
      release = { version, steps, hasTable: kind === 'step' || latest.hasTable };
      releases.push(release);
    }
    if (kind !== 'standby') current = release;
    start(release, kind === 'standby');
    if (!isBrief) await fixture.pass(0);
    for (const [id, type] of requests) await request(id, type, release, kind === 'standby');
  }
  start(current, false);
  for (const id of IDS) await request(id, 'add', current, false);
}

test('any history of deployments and rollbacks runs each actor in the format of its module', async () => {
  const counts = createCounts();
  const property = fc.asyncProperty(histories, (history) => runHistory(history, counts));
  await fc.assert(property, { numRuns: runs(30, 2000) });
  expect(Math.min(...Object.values(counts))).toBeGreaterThan(0);
}, 600_000);

test('the histories expose a store that forgets the last step of an actor', async () => {
  const forgetStep = (fixture: ActorHostFixture) => {
    for (const [id, actor] of fixture.disk)
      fixture.put(id, { ...actor, steps: actor.steps?.slice(0, -1) });
  };
  const property = fc.asyncProperty(histories, (history) =>
    runHistory(history, createCounts(), forgetStep),
  );
  const { errorInstance } = await fc.check(property, { endOnFailure: true });
  expect(String(errorInstance)).toContain('tea');
});
