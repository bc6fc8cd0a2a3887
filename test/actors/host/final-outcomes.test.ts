import assert from 'node:assert/strict';
import { expect, jest, test } from '@jest/globals';
import { VersionedMap } from 'maelstate/raft';
import { assign, createMachine } from 'xstate';
import type { ReplicatedActorsState } from '../../../src/actors/state/stored-state.ts';
import actorStore from '../../../src/actors/store/actors.ts';
import {
  generateKey,
  getKeyTime,
  getRejectionTime,
  KeyClock,
} from '../../../src/service/common/unique-id.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/** These three are from the manual. */
const RETENTION_MS = 24 * HOUR;
const DELETED_RETENTION_MS = 8 * HOUR;
const FLOOD_SIZE = 50_000;

const TOLERANCE_MS = 10_000;

const { service } = actorStore;

/** Each request has one key. `isGenerated` stands for a call of the client, whose retries have an age. */
const REQUESTS = [
  { type: 'send', id: 'a', name: 'chosen', isGenerated: false },
  { type: 'send', id: 'a', name: 'client.send', isGenerated: true },
  { type: 'start', id: 'a', name: 'client.start', isGenerated: true },
] as const;
type Request = (typeof REQUESTS)[number];

const toStoredKey = (id: string, key: string) => JSON.stringify([id, key]);
const floodKeys = VersionedMap.of(
  Array.from({ length: FLOOD_SIZE }, (_, key) => [toStoredKey('busy', `${key}`), 'x'] as const),
);

/** Runs a host on the real store, and sends other traffic without paying for each of its requests. */
class World {
  isOpen = false;
  /** The key of each request that a transition handled. */
  readonly paid: string[] = [];
  readonly fixture: ActorHostFixture;
  /** How far the client's clock is ahead of the service's. */
  skewMs = 0;
  erasedAt = -Infinity;
  readonly #keys = new Map<Request, string>();
  #floodCount = 0;

  constructor(storeVersion: number) {
    const pay = {
      guard: () => this.isOpen,
      actions: [assign({}), ({ event }: any) => this.paid.push(event.key)],
    };
    const machine = createMachine({
      id: 'job',
      on: { pay, tick: { actions: assign({}) } },
    } as never);
    this.fixture = Object.assign(new ActorHostFixture(machine), {
      storeVersion,
      keyRetentionMs: RETENTION_MS,
    });
    this.fixture.restart();
  }

  get storedKeys(): string[] {
    return [...this.#keys].map(([{ id }, key]) => toStoredKey(id, key));
  }

  /** Counts the records of the keys of `REQUESTS`, wherever the state has them. */
  countRecords(): number {
    const { erasure, actors: _, ...members } = this.fixture.state;
    const maps = Object.values(members).filter((member) => member instanceof VersionedMap);
    const isStored = (key: string) => erasure?.keys[key] ?? maps.some((map) => map.has(key));
    return this.storedKeys.filter(isStored).length;
  }

  generateKey(skewMs = this.skewMs): string {
    return generateKey(this.fixture.now + skewMs);
  }

  /** Fills the generation that takes this kind of key, and sends one more such request. */
  async flood(isGenerated: boolean): Promise<void> {
    const { fixture } = this;
    const name = isGenerated && fixture.storeVersion > 4 ? 'generatedKeys' : 'keys';
    let keys = floodKeys as ReplicatedActorsState['keys'];
    for (const key of this.storedKeys) {
      const record = fixture.state[name]?.get(key);
      if (record) keys = keys.set(key, record);
    }
    fixture.state = { ...fixture.state, [name]: keys };
    const key = isGenerated ? this.generateKey(0) : `k${this.#floodCount++}`;
    const body = { type: 'send', key };
    await new KeyClock().run(body, () => fixture.send('busy', { type: 'tick' }, body.key));
  }

  async pass(ms: number): Promise<void> {
    const { fixture } = this;
    const end = fixture.now + ms;
    for (let now; (now = service.dueAt(fixture.state)) <= end;) {
      const moment = { now, version: fixture.storeVersion };
      fixture.state = service.ring(fixture.state, moment).state as ReplicatedActorsState;
    }
    await fixture.pass(ms);
  }

  async delete(id: string): Promise<void> {
    while (this.fixture.state.actors.has(id)) await this.fixture.end(id);
  }

  async erase(): Promise<void> {
    const { fixture } = this;
    await this.pass(1);
    const moment = { now: fixture.now, version: fixture.storeVersion };
    const { state } = service.apply(fixture.state, { type: 'forget' }, moment);
    fixture.state = state as ReplicatedActorsState;
    this.erasedAt = fixture.now;
  }

  /** Returns how far the time in a request's generated key is ahead of the service's. */
  getKeyLead(request: Request): number {
    return getKeyTime(this.#keys.get(request)) - this.fixture.now;
  }

  /** Sends a first attempt before any retry, so that a rejection gives it a key with the service's time. */
  async attemptAlone(request: Request) {
    const result = await this.attempt(request);
    const now = getRejectionTime(this.#keys.get(request), result.reply);
    const isSkewed = request.isGenerated && Math.abs(this.skewMs) > TOLERANCE_MS;
    if (this.fixture.now > this.erasedAt + 2 * TOLERANCE_MS)
      assert.equal(now, isSkewed ? this.fixture.now : NaN);
    if (Number.isNaN(now) && !isSkewed) return result;
    assert.ok(!result.isApplied && result.reply.isDefinite);
    this.#keys.set(request, generateKey(now));
    const second = await this.attempt(request);
    assert.equal(getRejectionTime(this.#keys.get(request), second.reply), NaN);
    return second;
  }

  /** Returns the response or the error, and whether the attempt had an effect. */
  async attempt(request: Request, ageMs?: number) {
    const { fixture, paid } = this;
    const { type, id, name, isGenerated } = request;
    const key = this.#keys.get(request) ?? (isGenerated ? this.generateKey() : name);
    this.#keys.set(request, key);
    const [paidCount, existed] = [paid.length, fixture.state.actors.has(id)];
    const command = { type, id, key, repeated_after_ms: ageMs, event: { type: 'pay', key } };
    const reply: any = await fixture.host.serve(command as never).catch((error) => error);
    await fixture.pass(0);
    const isApplied =
      type === 'send' ? paid.length > paidCount : !existed && fixture.state.actors.has(id);
    return { reply, isApplied };
  }
}

const step = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      request: fc.constantFrom(...REQUESTS),
      // The client sent a delayed retry right after its first attempt.
      attempt: fc.constantFrom('first', 'first', 'retry', 'delayed retry'),
    }),
  },
  { weight: 3, arbitrary: fc.record({ hours: fc.constantFrom(0.001, 1, 7, 9, 24) }) },
  { weight: 3, arbitrary: fc.record({ flood: fc.constantFrom('chosen', 'generated') }) },
  { weight: 5, arbitrary: fc.constantFrom('toggle', 'toggle', 'delete', 'delete', 'crash') },
  { weight: 1, arbitrary: fc.constant('erase' as const) },
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** What a caller has been promised: that no further attempt of its request has an effect. */
interface Promised {
  until: number;
  /** Takes the number of floods of generated keys so far. */
  mayBeEvicted(floods: number): boolean;
}

/** The oracle knows only the responses, the effects, and the limits in the manual. */
async function check(steps: readonly Step[], { storeVersion = service.version, skewMs = 0 } = {}) {
  const world = Object.assign(new World(storeVersion), { skewMs });
  const { fixture } = world;
  const promises = new Map<Request, Promised>();
  const firstSentAt = new Map<Request, number>();
  const arrivedFirstAttempts = new Set<Request>();
  let floods = 0;
  await world.pass(100 * HOUR); // No erasure is due in the first hours after the epoch.
  await fixture.start('busy');
  for (const next of steps) {
    if (next === 'toggle') world.isOpen = !world.isOpen;
    else if (next === 'crash') fixture.restart();
    else if (next === 'delete') await world.delete('a');
    else if (next === 'erase') await world.erase();
    else if ('hours' in next) await world.pass(next.hours * HOUR);
    else if ('flood' in next) {
      await world.flood(next.flood === 'generated');
      if (next.flood === 'generated') floods++;
    } else {
      const { request, attempt } = next;
      const { now } = fixture;
      const isFirst = !firstSentAt.has(request);
      if (isFirst) firstSentAt.set(request, now);
      const elapsedMs = now - (firstSentAt.get(request) as number);
      const ageMs = { first: undefined, retry: elapsedMs, 'delayed retry': 0 }[attempt];
      const isRetry = attempt !== 'first';
      const isCopy = !isRetry && arrivedFirstAttempts.has(request);
      if (!isRetry) arrivedFirstAttempts.add(request);
      const { reply, isApplied } = await (isFirst && !isRetry
        ? world.attemptAlone(request)
        : world.attempt(request, ageMs));
      const keyAgeMs = -world.getKeyLead(request);
      const isTimely = Math.abs(keyAgeMs) <= TOLERANCE_MS;
      const mayBeErased = now - keyAgeMs < world.erasedAt + TOLERANCE_MS;
      const promised = promises.get(request);
      // The client sends only one first attempt. A prompt copy looks like a new request once its key is gone.
      const isExcused = isCopy && isTimely && request.isGenerated && promised?.mayBeEvicted(floods);
      const isPromised = promised !== undefined && now < promised.until && !isExcused;
      if (isApplied && isPromised) throw new Error(`${request.name} was applied after its outcome`);
      const mayBeGone = keyAgeMs >= DELETED_RETENTION_MS - MINUTE || mayBeErased || floods > 1;
      const isEarly = keyAgeMs < -TOLERANCE_MS;
      if (reply.code === 0 && !(isRetry && request.isGenerated && (mayBeGone || isEarly)))
        throw reply;
      const isUntimely = request.isGenerated && !isRetry && !isTimely;
      if (reply.code === 21 || (reply.code === 14 && !isUntimely && !mayBeErased)) throw reply;
      if (isApplied && isUntimely) throw new Error(`${request.name} was applied at the wrong time`);
      const isRejected = reply.code === 0;
      if (!isRejected && isFirst && request.type === 'send' && isApplied !== world.isOpen)
        throw new Error(`The guard did not decide the first attempt of ${request.name}`);
      const isFinal = isApplied || (request.isGenerated && isRetry && !(reply instanceof Error));
      const earlierFloods = floods;
      const promise = {
        until: request.isGenerated ? Infinity : now + RETENTION_MS,
        mayBeEvicted: (count: number) => !isRetry && count - earlierFloods > 1,
      };
      if (isApplied || (isFinal && !promised)) promises.set(request, promise);
    }
  }
  await world.delete('a');
  await world.pass(24 * HOUR);
  expect(world.countRecords()).toBe(0);
}

const steps = fc.array(step, { minLength: 10, maxLength: 40, size: 'max' });

const skew = fc.constantFrom(0, 0, 0, 9000, 15_000, -MINUTE, HOUR, 30 * HOUR, -30 * HOUR);

test('no attempt has an effect after its outcome was reported, whatever is delayed, deleted, or evicted', async () => {
  const property = fc.asyncProperty(steps, skew, (sample, skewMs) =>
    expect(check(sample, { skewMs })).resolves.toBeUndefined(),
  );
  await fc.assert(property, { numRuns: runs(40, 3000) });
}, 600_000);

const [chosen, generated] = REQUESTS;
const send = { request: chosen, attempt: 'first' } as const;
const flood = { flood: 'generated' } as const;
const chosenFlood = { flood: 'chosen' } as const;
const [brief, long] = [{ hours: 0.001 }, { hours: 9 }] as const;
const day = { hours: 24 } as const;
const unhandled = { request: chosen, attempt: 'retry' } as const;
const retry = { request: generated, attempt: 'retry' } as const;
const delayed = { request: generated, attempt: 'delayed retry' } as const;
const first = { request: generated, attempt: 'first' } as const;

test.each<[string, Step[]]>([
  ['other traffic', ['toggle', send, flood, flood, send]],
  ['traffic before a late first attempt', ['toggle', retry, flood, flood, first]],
  ['traffic after an unhandled retry', [retry, 'toggle', flood, flood, first]],
  ['expiry after a retry', ['toggle', retry, day, chosenFlood, day, chosenFlood, retry]],
  ['traffic before a delayed retry', ['toggle', first, flood, flood, { hours: 1 }, delayed]],
  ['an erasure', [unhandled, { hours: 1 }, 'toggle', send, long, long, 'delete', brief, send]],
])('the oracle finds the key that store version 4 loses to %s', async (_, sample) => {
  await expect(check(sample, { storeVersion: 4 })).rejects.toThrow('applied after its outcome');
  await check(sample);
});

test.each<[string, Step[], number]>([
  ['a first attempt after expiry', ['toggle', retry, day, chosenFlood, day, chosenFlood, first], 0],
  ['a first attempt after an erasure', ['toggle', retry, 'delete', day, first], 0],
  [
    'a retry after an erasure, from a clock that is far ahead',
    ['toggle', first, 'delete', day, delayed],
    30 * HOUR,
  ],
  ['a retry after an erase request', ['toggle', first, 'delete', 'erase', retry], 0],
  ['a first attempt after an erase request', ['toggle', retry, 'delete', 'erase', first], 9000],
  [
    'a retry for an erased actor whose ID is in use again',
    ['toggle', first, 'delete', 'erase', send, 'erase', retry],
    0,
  ],
  [
    'a retry that is as late as its clock is ahead',
    ['toggle', retry, 'delete', day, delayed],
    30 * HOUR,
  ],
  ['a late copy of a first attempt', ['toggle', first, flood, flood, { hours: 1 }, first], 0],
  ['a retry after an erasure', ['toggle', first, 'delete', day, delayed], 0],
  ['a retry whose clock is slightly ahead', ['toggle', first, flood, flood, delayed], 9000],
  [
    'a retry whose clock is far ahead',
    ['toggle', first, flood, flood, { hours: 1 }, delayed],
    HOUR,
  ],
])('%s has no second effect', async (_, sample, skewMs) => {
  await expect(check(sample, { skewMs })).resolves.toBeUndefined();
});

test('after an erase request, new actors start and the retries of older actors apply', async () => {
  const world = Object.assign(new World(service.version), { isOpen: true });
  const { fixture } = world;
  await world.pass(100 * HOUR);
  for (const id of ['a', 'gone']) await fixture.start(id);
  await world.pass(MINUTE);
  await world.delete('gone');
  await world.erase();
  expect(await world.attempt(generated, 700)).toMatchObject({ isApplied: true });
  await world.delete('a');
  expect(await world.attemptAlone(REQUESTS[2])).toMatchObject({ isApplied: true });
});

test.each(['an erase request', 'a day'])(
  'a client whose clock is behind keeps its key if its retry applied before %s',
  async (cause) => {
    const world = Object.assign(new World(service.version), { isOpen: true });
    const { fixture } = world;
    await world.pass(100 * HOUR);
    const key = world.generateKey(-MINUTE);
    const body = { type: 'send', id: 'a', key, event: { type: 'pay', key } };
    const start = fixture.now;
    const serve = () =>
      fixture.host.serve({ ...body, repeated_after_ms: fixture.now - start } as never);
    const clock = jest.spyOn(Date, 'now').mockImplementation(() => fixture.now - MINUTE);
    const call = new KeyClock().run(body, async () => {
      if (body.key !== key) return serve();
      await serve();
      await world.delete('a');
      await (cause === 'a day' ? world.pass(24 * HOUR) : world.erase());
      return serve();
    });
    await expect(call.finally(() => clock.mockRestore())).rejects.toMatchObject({ code: 0 });
    expect(world.paid).toEqual([key]);
  },
);

test('an erase request with nothing to erase rejects no retry', async () => {
  const world = Object.assign(new World(service.version), { isOpen: true });
  await world.pass(100 * HOUR);
  await world.erase();
  expect(await world.attempt(generated, 700)).toMatchObject({ isApplied: true });
});

test('a first attempt is judged by when it arrived, however long it is queued', async () => {
  const world = Object.assign(new World(service.version), { isOpen: true });
  const { fixture } = world;
  const ahead = fixture.start('a');
  const queued = fixture.send('a', { type: 'pay' }, world.generateKey());
  jest.spyOn(fixture, 'now', 'get').mockReturnValue(fixture.now + MINUTE);
  await ahead;
  expect(await queued).toMatchObject({ taken: true });
});

test('a chosen key is dropped after two retention periods with traffic', async () => {
  const world = Object.assign(new World(service.version), { isOpen: true });
  await world.fixture.start('busy');
  await world.attempt(chosen);
  for (const isApplied of [false, true]) {
    await world.pass(RETENTION_MS);
    await world.flood(false);
    expect(await world.attempt(chosen)).toMatchObject({ isApplied });
  }
});

test('a full state retains no more keys than one generation, and still takes first attempts', async () => {
  const attempt = fc.tuple(fc.constantFrom(...REQUESTS), fc.constantFrom(undefined, 700));
  const property = fc.asyncProperty(
    attempt,
    skew,
    fc.boolean(),
    async ([request, ageMs], skewMs, isOpen) => {
      const world = Object.assign(new World(service.version), { skewMs, isOpen });
      const { fixture } = world;
      await world.pass(100 * HOUR);
      for (const id of ['a', 'busy']) await fixture.start(id);
      fixture.isFull = true;
      await world.flood(false); // Its last request shows that a full state accepts a chosen key.
      const { reply } = await (ageMs ? world.attempt(request, ageMs) : world.attemptAlone(request));
      const isOrdinary = request.isGenerated && ageMs === undefined;
      const storesNothing = request.type === 'start' && ageMs === undefined;
      const isEarly = request.isGenerated && skewMs > TOLERANCE_MS;
      const rejection = isEarly ? "can't tell from the generated" : '--key-retention';
      expect(reply.message ?? 'accepted').toMatch(
        isOrdinary || storesNothing ? 'accepted' : rejection,
      );
      for (const _ of ['current', 'earlier']) await world.flood(true);
      expect(world.countRecords()).toBe(0);
    },
  );
  await fc.assert(property, { numRuns: runs(60, 300) });
}, 600_000);

test('an actor never repeats a version after a restore', async () => {
  const { fixture } = Object.assign(new World(service.version), { isOpen: true });
  await fixture.start('a');
  const backup = fixture.state;
  const versions = [];
  for (const _ of ['lost', 'restored']) {
    fixture.state = backup;
    fixture.restart();
    await fixture.pass(1000);
    await fixture.send('a', { type: 'pay' });
    versions.push(fixture.state.actors.get('a')?.version);
  }
  expect(versions[1]).toBeGreaterThan(versions[0] as number);
});
