import assert from 'node:assert/strict';
import { expect, it } from '@jest/globals';
import { draw, seeded } from 'maelstate';
import { lastWriterWins } from 'maelstate/gossip';
import fc from '../../../support/fast-check.ts';
import { ExpiryOracle } from '../../../support/gossip/expiry-oracle.ts';
import { MapCluster } from '../../../support/gossip/map-cluster.ts';
import { runs } from '../../../support/runs.ts';

/** With this much memory, a generation ends after about 60 replaced or expired keys. */
const MEMORY_LIMIT = 480_000;

const anyNode = fc.nat(3);
const anyStep = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      type: fc.constant('write'),
      nodes: fc.array(anyNode, { minLength: 1, maxLength: 3 }),
      count: fc.constantFrom<number>(1, 5, 40, 80),
      intervalMs: fc.constantFrom(0, 1, 20, 200),
    }),
  },
  {
    weight: 6,
    arbitrary: fc.record({
      type: fc.constantFrom(
        'kill',
        'erase',
        'restart',
        'copyDisk',
        'useOldDisk',
        'isolate',
        'pause',
        'jump',
      ),
      node: anyNode,
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('wait'),
      lifetimes: fc.constantFrom(0.1, 0.5, 0.9, 1.5),
    }),
  },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('settle') }) },
  fc.record({ type: fc.constant('cut'), links: fc.array(fc.tuple(anyNode, anyNode)) }),
  fc.record({
    type: fc.constant('network'),
    loss: fc.constantFrom(0, 0.05, 0.3),
    jitterMs: fc.constantFrom(0, 50, 1500),
  }),
);
const anyHost = fc.record({
  syncMs: fc.constantFrom(2, 2, 200),
  compacts: fc.constantFrom(true, true, false),
  /** The clock's error, as a fraction of the run's `maxSkew`. */
  skew: fc.constantFrom(-1, -0.3, 0, 0.3, 1),
});
const anyRun = fc.record({
  seed: fc.nat(),
  ttlMs: fc.constantFrom(700, 5003, 30_000, 90_000),
  /** In lifetimes. */
  maxSkew: fc.constantFrom(0, 0.01, 0.5, 3),
  hosts: fc.array(anyHost, { minLength: 2, maxLength: 4 }),
  hasDisks: fc.constantFrom(true, true, false),
  /** The network shortens the parts of a state to this many keys, as if the values were large. */
  keysPerPart: fc.constantFrom(2, 8, Infinity),
  steps: fc.array(anyStep, { minLength: 12, maxLength: 25 }),
});
type Run = typeof anyRun extends fc.Arbitrary<infer T> ? T : never;

/** An injected bug. */
interface Bug {
  ttlFactor?: number;
  alterPart?(part: any): void;
}

class Simulation {
  readonly plan: Run;
  readonly cluster: MapCluster;
  readonly oracle: ExpiryOracle;
  readonly nodes: number[];
  readonly counts = { laterParts: 0, oldDisks: 0 };
  network = { loss: 0, jitterMs: 0 };
  cut = new Set<string>();
  /** For each node, a function that restores the last copy of its disk. */
  readonly #oldDisks = new Map<number, () => void>();
  #generator: ReturnType<typeof seeded>;

  constructor(plan: Run, { ttlFactor = 1, alterPart }: Bug = {}) {
    const { seed, ttlMs, maxSkew, hosts, hasDisks, keysPerPart } = (this.plan = plan);
    const options = { nodeCount: hosts.length, hasDisks, seed, memoryLimit: MEMORY_LIMIT };
    this.cluster = new MapCluster(lastWriterWins({ ttlMs: ttlMs * ttlFactor }), options);
    this.oracle = new ExpiryOracle(hosts.length, ttlMs);
    this.nodes = [...hosts.keys()];
    for (const [node, { skew, ...host }] of hosts.entries())
      Object.assign(this.cluster.hosts[node]!, host, {
        skewMs: Math.round(skew * maxSkew * ttlMs),
      });
    this.#generator = seeded(seed);
    this.cluster.getDelays = (from, to, { news }) => {
      const { loss, jitterMs } = this.network;
      if (this.cut.has(`${from} ${to}`) || this.random() < loss) return [];
      const part = news?.[0]?.mapState;
      if (part) {
        part.entries = part.entries.slice(0, keysPerPart);
        alterPart?.(part);
        if (part.first > 0) this.counts.laterParts++;
      }
      const copies = jitterMs > 0 && this.random() < 0.1 ? 2 : 1;
      return Array.from({ length: copies }, () => 10 + Math.floor(this.random() * jitterMs));
    };
  }

  random(): number {
    const { value, random } = draw(this.#generator);
    this.#generator = random;
    return value;
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.random() * items.length)]!;
  }

  readClock(node: number): number {
    return this.cluster.time + this.cluster.hosts[node]!.skewMs;
  }

  isResponsive(node: number): boolean {
    const { actor, paused } = this.cluster.hosts[node]!;
    return actor !== undefined && !paused;
  }

  /** Lets time pass, and reads every node at growing intervals. */
  wait(ms: number): void {
    const maxStep = Math.max(this.plan.ttlMs / 20, ms / 20);
    for (let left = ms, step = 15; left > 0; left -= step, step = Math.min(2 * step, maxStep)) {
      this.cluster.run(Math.ceil(Math.min(left, step)));
      for (const node of this.nodes.filter((other) => this.isResponsive(other)))
        this.oracle.checkRead(node, this.readClock(node), this.cluster.get(node));
    }
  }

  /** Writes a few keys. Half of them are reused forever, and the others only for a short time. */
  write(node: number): void {
    if (!this.isResponsive(node)) return;
    const period = Math.floor(this.oracle.writes.length / 30);
    const drawKey = () => `${this.pick(['k', `t${period}/`])}${this.pick([0, 1, 2, 3, 4, 5])}`;
    const keys = [...new Set(Array.from({ length: this.pick([1, 2, 3]) }, drawKey))];
    const deleted = keys.filter(() => this.random() < 0.15);
    const set = keys.filter((key) => !deleted.includes(key));
    const write = this.oracle.request(set, deleted, this.readClock(node));
    const change = Object.fromEntries(set.map((key) => [key, write.id]));
    this.cluster.ask(node, { type: 'put', change, deleted }, (reply) => {
      assert.equal(reply.type, 'put_ok', reply.text);
      this.oracle.known[node]!.add(write);
    });
  }

  kill(node: number, erases = false): void {
    this.cluster[erases ? 'erase' : 'stop'](node);
    if (erases || !this.plan.hasDisks) this.oracle.known[node]!.clear();
  }

  copyDisk(node: number): void {
    const host = this.cluster.hosts[node]!;
    const [snapshot, disk, known] = [host.snapshot, [...host.disk], [...this.oracle.known[node]!]];
    this.#oldDisks.set(node, () => {
      Object.assign(host, { snapshot, disk: [...disk] });
      this.oracle.known[node] = new Set(known);
      if (disk.length > 0) this.counts.oldDisks++;
    });
  }

  applyToNode(type: string, node: number): void {
    const { cluster, plan } = this;
    if (type === 'pause') cluster.pause(node, this.pick([500, 9000]));
    // A clock that steps back can show a deleted value again, so these clocks only jump ahead.
    else if (type === 'jump') cluster.hosts[node]!.skewMs += Math.round(plan.maxSkew * plan.ttlMs);
    else if (type === 'copyDisk') this.copyDisk(node);
    else if (type === 'isolate')
      for (const peer of this.nodes) this.cut.add(`${node} ${peer}`).add(`${peer} ${node}`);
    else {
      this.kill(node, type === 'erase');
      if (type === 'useOldDisk' && plan.hasDisks) this.#oldDisks.get(node)?.();
      if (type !== 'kill') cluster.start(node);
    }
  }

  apply(step: Run['steps'][number]): void {
    const wrap = (node: number) => node % this.nodes.length;
    if (step.type === 'write') {
      for (let index = 0; index < step.count; index++) {
        this.write(wrap(this.pick(step.nodes)));
        this.wait(step.intervalMs);
      }
      for (const node of this.nodes) if (!this.#oldDisks.has(node)) this.copyDisk(node);
    } else if (step.type === 'cut')
      this.cut = new Set(step.links.map((link) => link.map(wrap).join(' ')));
    else if (step.type === 'wait') this.wait(step.lifetimes * this.plan.ttlMs);
    else if (step.type === 'network') this.network = step;
    else if (step.type === 'settle') this.settle();
    else this.applyToNode(step.type, wrap(step.node));
  }

  /** Ends all faults, and checks the nodes as soon as they count the same entries. */
  settle(): void {
    const { cluster, nodes } = this;
    this.network = { loss: 0, jitterMs: 0 };
    this.cut.clear();
    for (const node of nodes) if (!cluster.hosts[node]!.actor) cluster.start(node);
    const getVersion = (node: number) => Object.entries(cluster.getContext(node).log.version());
    const hasSettled = (node: number) =>
      this.isResponsive(node) &&
      getVersion(node).toSorted().join() === getVersion(0).toSorted().join();
    for (const deadline = cluster.time + 180_000; !nodes.every(hasSettled); this.wait(100))
      assert.ok(cluster.time < deadline, 'The nodes never count the same entries');
    const clocks = nodes.map((node) => this.readClock(node));
    this.oracle.checkSettled(
      clocks,
      nodes.map((node) => cluster.get(node)),
    );
  }

  /** Returns how often each situation occurred. */
  check(): Record<string, number> {
    const { cluster, oracle, nodes, plan } = this;
    cluster.startAll();
    for (const step of plan.steps) this.apply(step);
    this.settle();
    const lastMs = Math.max(0, ...oracle.writes.map(({ latest }) => latest)) + plan.ttlMs;
    const remainingMs = lastMs - Math.min(...nodes.map((node) => this.readClock(node)));
    // After a jump, a timer that was already running is late by up to the length of the jump.
    this.wait(Math.max(0, remainingMs) + plan.steps.length * plan.maxSkew * plan.ttlMs + 1000);
    this.settle();
    for (const node of nodes) {
      assert.equal(cluster.getStatus(node).logBytes, 0, `n${node} still counts memory`);
      assert.doesNotMatch(cluster.hosts[node]!.logs.join(), /damaged/);
    }
    return { ...this.counts, ...oracle.counts };
  }
}

it('an expiring map shows every live value, and no expired or deleted one, despite faults', () => {
  const totals: Record<string, number> = {};
  const property = fc.property(anyRun, (run) => {
    for (const [name, count] of Object.entries(new Simulation(run).check()))
      totals[name] = (totals[name] ?? 0) + count;
  });
  fc.assert(property, { numRuns: runs(60, 2000), endOnFailure: true });
  expect(Math.min(...Object.values(totals))).toBeGreaterThan(0);
}, 1_800_000);

it.each<[string, Bug, RegExp]>([
  ['keys that expire late', { ttlFactor: 1.02 }, /shows the expired write/],
  ['keys that expire early', { ttlFactor: 0.98 }, /lacks \S+ of the live write/],
  [
    'a state that renews its writes',
    { alterPart: ({ entries }) => entries.forEach((entry: any) => (entry.time += 50_000)) },
    /expired write|returned to/,
  ],
  [
    'a state that loses its deletions',
    {
      alterPart: ({ entries }) =>
        entries.forEach((entry: any) => entry.writes[0].length > 1 || (entry.time = 0)),
    },
    /returned to|disagree/,
  ],
])(
  'the generated test detects %s',
  (_, bug, message) => {
    const property = fc.property(anyRun, (run) => void new Simulation(run, bug).check());
    const { errorInstance } = fc.check(property, { numRuns: 500, endOnFailure: true });
    expect(String(errorInstance)).toMatch(message);
  },
  300_000,
);
