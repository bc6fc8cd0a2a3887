import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { draw, seeded } from 'maelstate';
import { waitUntil } from '../../wait-until.ts';
import type { Deployment, HttpResult, ServiceProcess } from './deployment.ts';
import { Watcher } from './watcher.ts';

const ACCOUNTS = ['ann', 'bob', 'cy', 'di'];
const PAUSE_MS = 100;
const MAX_PAUSE_MS = 5000;

/** Every other error status guarantees that the request had no effect. 0 stands for no response. */
export const UNKNOWN_STATUSES = [0, 500, 504];

/** The actor whose promise never settles. Its starts show how often healthy promises are restarted. */
export const WITNESS = 'witness';

/** Returns a random item. */
export type Picker = <T>(items: readonly T[]) => T;

export function createPicker(seed: number): Picker {
  let state = seeded(seed);
  return <T>(items: readonly T[]) => {
    const { value, random } = draw(state);
    state = random;
    return items[Math.floor(value * items.length)] as T;
  };
}

/** Clients that transfer money through random processes. The ledger counts only what the clients were told. */
export class Workload {
  /** Whether a process may run a machine version that rejects the clients' events. */
  mayReject = false;
  /** The length of the deployment's log when a graceful restart last reset the crash counts. */
  crashLogStart = 0;
  readonly #deployment: Deployment;
  readonly #pick: Picker;
  readonly #balances = new Map(ACCOUNTS.map((id) => [id, 0]));
  /** The number of acknowledged transfers of each account. */
  readonly #transfers = new Map(ACCOUNTS.map((id) => [id, 0]));
  /** Deposits without an idempotency key, which are never retried. */
  readonly #unkeyed = { acknowledged: 0, unknown: 0 };
  /** The responses that contradict the stored result or the manual. */
  readonly #wrongResponses: object[] = [];
  readonly #watchers = new Map<string, Watcher>();
  #clients: Promise<void>[] = [];
  #isLoading = false;
  #isAbandoned = false;

  constructor(deployment: Deployment, seed: number) {
    this.#deployment = deployment;
    this.#pick = createPicker(seed);
    deployment.cleanups.push(() => (this.#isAbandoned = true));
  }

  get transferCount(): number {
    return [...this.#transfers.values()].reduce((sum, count) => sum + count);
  }

  async start(): Promise<void> {
    for (const id of [...ACCOUNTS, 'unkeyed']) await this.send(id, { type: 'annotate', note: id });
    await this.send(WITNESS, { type: 'work', job: 'wait' });
    await this.send('clock', { type: 'tick' });
    this.resume();
  }

  /** Connects a watcher to every account. */
  watch(): void {
    for (const id of ACCOUNTS)
      this.#watchers.set(id, new Watcher(this.#deployment, id, createPicker(id.length)));
  }

  /** Checks the events that the watchers have received since the last check. */
  async expectWatchers({ mayHaveGaps }: { mayHaveGaps: boolean }): Promise<void> {
    for (const [id, watcher] of this.#watchers)
      await watcher.expectEventsAfter(Number(this.#transfers.get(id)), mayHaveGaps);
  }

  resume(): void {
    const repeat = async (step: () => Promise<void>) => {
      for (let previousMs = 0; this.#isLoading && !this.#isAbandoned;) {
        const startedAt = performance.now();
        await step();
        const stepMs = performance.now() - startedAt;
        // Two slow steps in a row suggest a busy host, on which transfers could outpace their deliveries.
        await delay(Math.min(Math.max(PAUSE_MS, 2 * Math.min(previousMs, stepMs)), MAX_PAUSE_MS));
        previousMs = stepMs;
      }
    };
    this.#isLoading = true;
    this.#clients = [
      ...ACCOUNTS.map((id) => repeat(() => this.#transfer(id))),
      repeat(() => this.#depositOnce()),
    ];
  }

  /** Lets the clients finish their requests, and stops them. */
  async pause(): Promise<void> {
    this.#isLoading = false;
    let isIdle = false;
    void Promise.all(this.#clients).then(() => (isIdle = true));
    await waitUntil(() => isIdle, 'the last requests are acknowledged');
  }

  /** Sends an event until it is acknowledged. */
  async send(id: string, event: object, key: string = randomUUID()): Promise<void> {
    await waitUntil(
      async () => {
        return (await this.#request('POST', id, event, key)).status === 200;
      },
      `${id} accepts ${JSON.stringify(event)}`,
    );
  }

  /** Makes a deposit to an account that the clients don't use, and enters it in the ledger. */
  async deposit(id: string, dollars: number): Promise<void> {
    await this.send(id, { type: 'deposit', dollars });
    this.#balances.set(id, (this.#balances.get(id) ?? 0) + dollars);
  }

  async get(id: string) {
    const { body } = await waitUntil(async () => {
      const response = await this.#request('GET', id);
      return response.status === 200 && response;
    }, `${id} can be read`);
    return body;
  }

  /** Checks that requests, deliveries between actors, and timers all advance. */
  async expectProgress(): Promise<void> {
    const before = new Map(this.#transfers);
    // The first acknowledgment may have been in flight already.
    const hasAdvanced = (id: string) =>
      Number(this.#transfers.get(id)) > Number(before.get(id)) + 1;
    await waitUntil(() => ACCOUNTS.every(hasAdvanced), 'every client completes a transfer');
    assert.deepEqual(this.#wrongResponses, []);
    const { transferCount } = this;
    const startedAt = new Date().toJSON();
    const { ticks } = await this.#readTotals();
    await waitUntil(async () => {
      const totals = await this.#readTotals();
      if (totals.deposits < transferCount) return false;
      // Later transfers could make up for a transfer that is stuck in the outbox.
      const target = this.#pick(this.#deployment.processes);
      const { body } = await this.#deployment.request(target, 'POST', '/undelivered', {});
      return body?.events?.every(({ sentAt }: { sentAt: string }) => sentAt >= startedAt);
    }, 'the transfers arrive');
    const hasTicked = async () => (await this.#readTotals()).ticks > ticks;
    // After many crashes, an actor can wait for 64 seconds while another one restarts.
    const isSuspect = this.#deployment.log.includes('clock: Restart delayed', this.crashLogStart);
    await waitUntil(hasTicked, 'a timer fires', isSuspect ? 120_000 : undefined);
  }

  /** Stops the clients, and checks that every account holds exactly the money in the ledger. */
  async expectBalances(): Promise<void> {
    await this.pause();
    assert.deepEqual(this.#wrongResponses, []);
    await waitUntil(async () => {
      return (await this.#readTotals()).deposits >= this.transferCount;
    }, 'all transfers arrive');
    const { version } = (this.#deployment.processes[0] as ServiceProcess).build;
    const getDollars = async (id: string) =>
      (await this.get(id)).context.balance / 2 ** (version - 1);
    const balances = new Map<string, number>();
    for (const id of this.#balances.keys()) {
      // The background migration may not have reached an idle account yet.
      await this.send(id, { type: 'annotate', note: 'audited' });
      balances.set(id, await getDollars(id));
    }
    assert.deepEqual(balances, this.#balances);
    assert.equal((await this.#readTotals()).deposits, this.transferCount);
    const { acknowledged, unknown } = this.#unkeyed;
    const surplus = (await getDollars('unkeyed')) - acknowledged;
    assert.ok(
      surplus >= 0 && surplus <= unknown,
      `${surplus} of ${unknown} unknown deposits applied`,
    );
  }

  /** Checks that what the service stores about deliveries doesn't grow with their number. Call it after `expectBalances`. */
  async expectBoundedBookkeeping(): Promise<void> {
    const readEntries = async (map: string) => {
      const query = `SELECT data::json->2 AS value FROM maelstate.entries WHERE starts_with(data, $1)`;
      const rows = await this.#deployment.primary.query(query, [`["${map}",`]);
      return rows.map(({ value }) => value);
    };
    await waitUntil(async () => (await readEntries('sent')).length === 0, 'the outbox is empty');
    const streams = await readEntries('arrived');
    assert.notEqual(streams.length, 0);
    // Only the commits that were in progress when an owner stopped can leave gaps.
    const fragmented = streams.filter(({ numbers }) => numbers.length > ACCOUNTS.length);
    assert.deepEqual(fragmented, []);
  }

  /** Reads the table, because a request for an actor would fire its overdue timers. */
  async #readTotals(): Promise<{ deposits: number; ticks: number }> {
    const [totals] = await this.#deployment.primary.query(
      `SELECT sum((context->>'deposits')::int) FILTER (WHERE id = ANY ($1))::int AS deposits,
         sum((context->>'ticks')::int)::int AS ticks FROM maelstate.actors`,
      [ACCOUNTS],
    );
    return totals as { deposits: number; ticks: number };
  }

  /**
   * Makes one transfer. The client gives up if its first attempt gets a definite error, so that no
   * retry can hide a transfer that was stored anyway.
   */
  async #transfer(from: string): Promise<void> {
    const to = this.#pick(ACCOUNTS.filter((id) => id !== from));
    const dollars = this.#pick([1, 7, 50]);
    const event = { type: 'transfer', to, dollars };
    const key = randomUUID();
    const submit = () => this.#submit(from, event, key);
    let response = await submit();
    if (![200, ...UNKNOWN_STATUSES].includes(response.status)) return;
    for (; response.status !== 200; response = await submit()) {
      if (this.#isAbandoned) return;
      await delay(PAUSE_MS);
    }
    const expected = Number(this.#transfers.get(from)) + 1;
    if (response.body.context.transfers !== expected)
      this.#wrongResponses.push({ from, expected, stored: response.body.context.transfers });
    this.#balances.set(from, Number(this.#balances.get(from)) - dollars);
    this.#balances.set(to, Number(this.#balances.get(to)) + dollars);
    this.#transfers.set(from, expected);
    if (this.#pick([true, false])) await submit(); // A queue can deliver a message twice.
  }

  async #depositOnce(): Promise<void> {
    const { status } = await this.#submit('unkeyed', { type: 'deposit', dollars: 1 });
    if (UNKNOWN_STATUSES.includes(status)) this.#unkeyed.unknown++;
    if (status !== 200) return;
    const expected = ++this.#unkeyed.acknowledged;
    const deposits = (await this.#request('GET', 'unkeyed')).body?.context?.deposits;
    if (deposits < expected) this.#wrongResponses.push({ expected, deposits });
  }

  /** Sends a valid event once. No fault of the database justifies a response that blames the event. */
  async #submit(id: string, event: object, key?: string): Promise<HttpResult> {
    const { mayReject } = this;
    const response = await this.#request('POST', id, event, key);
    const isRejected = ![200, 503, ...UNKNOWN_STATUSES].includes(response.status);
    if (isRejected && !mayReject && !this.mayReject) this.#wrongResponses.push({ id, ...response });
    return response;
  }

  #request(method: string, id: string, event?: object, key = '') {
    const target = this.#pick(this.#deployment.processes);
    return this.#deployment.request(target, method, `/account/${id}`, event, { key });
  }
}
