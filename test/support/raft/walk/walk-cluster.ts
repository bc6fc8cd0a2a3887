import { type Body, type Message, seeded } from 'maelstate';
import type { Random } from '../../../../src/harness/cluster/time/random.ts';
import type { FaultMix, FaultName } from './fault-mix.ts';
import { ListHistory, type Operation } from './list-history.ts';
import { Release } from './list-service.ts';
import { type Disk, emptyDisk, type Program, WalkNode } from './walk-node.ts';

const START_TIME = Date.UTC(2027, 0);
const TICK_MS = 20;
const HOUR_MS = 3_600_000;
const MAX_DELAY_MS = 1500;

/** How long a cluster can take to recover. */
export const RECOVERY_MS = 15_000;

/** Returns a random program that runs a `Release`. */
export type PickProgram = (release: number) => Program;

/** Nodes, their network, and their clients, in simulated time. */
export class WalkCluster {
  readonly random: Random;
  readonly faults: FaultMix;
  readonly nodes: WalkNode[] = [];
  readonly history = new ListHistory();
  readonly violations: string[] = [];
  readonly trace: string[] = [];
  now = START_TIME;
  /** Whether the network and the disks are reliable. */
  isCalm = true;
  readonly #pickProgram: PickProgram;
  readonly #victim: WalkNode;
  /** The last message of each link, type, term, epoch, and incarnation. */
  readonly #oldMessages = new Map<string, Message>();
  readonly #inFlight: { dueAt: number; message: Message }[] = [];
  #failedLink: { ids: string[]; until: number } | undefined;
  #retriedAppend: Operation | undefined;

  constructor(random: Random, faults: FaultMix, pickProgram: PickProgram, disk: Disk | undefined) {
    this.random = random;
    this.faults = faults;
    this.#pickProgram = pickProgram;
    const size = !faults.allows('growth') && this.chance(0.12) ? 5 : 3;
    while (this.nodes.length < size) this.addNode(disk);
    this.#victim = random.pick(this.nodes);
  }

  get hasDelayedMessages(): boolean {
    return this.#inFlight.some(({ dueAt }) => dueAt > this.now);
  }

  addNode(disk: Disk | undefined): WalkNode {
    const node = new WalkNode(`n${this.nodes.length}`, disk, {
      now: () => this.now,
      send: (message) => this.#send(message),
      report: (violation) => this.violations.push(violation),
    });
    this.nodes.push(node);
    return node;
  }

  /** Prefers one node, because many bugs need several faults and requests on the same node. */
  pickNode(): WalkNode {
    return this.chance(0.6) ? this.#victim : this.random.pick(this.nodes);
  }

  chance(probability: number): boolean {
    return this.random.below(1) < probability;
  }

  note(text: string): void {
    this.trace.push(`${this.now - START_TIME} ${text}`);
  }

  /**
   * Kills a node's process, if it has one, and starts another with a random program.
   *
   * @param reporters The nodes whose status the process gets before it starts, as it does on NATS.
   */
  restart(node: WalkNode, reporters: readonly WalkNode[] = []): void {
    const { random, faults } = this;
    if (faults.happens('clock jump')) this.jumpClock(node);
    if (node.startTimes.length > 0 && faults.happens('repeated clock', 0.4))
      node.skewMs = random.pick(node.startTimes) - this.now;
    const program = this.#pickProgram(node.release);
    this.note(`start ${node.id}: ${program.label}, skew ${node.skewMs}`);
    const ids = node.outdatedNodeIds ?? this.nodes.map(({ id }) => id);
    const statuses = reporters.map(({ status }) => status);
    node.start(program, program.addRunningMembers(ids, statuses), seeded(random.index(2 ** 31)));
    this.#checkRunning(node);
  }

  restartEmpty(node: WalkNode, reporters?: readonly WalkNode[]): void {
    this.note(`erase ${node.id}`);
    node.disk &&= emptyDisk;
    this.restart(node, reporters);
  }

  jumpClock(node: WalkNode): void {
    node.skewMs = this.random.pick([0, 0, 0, HOUR_MS, -HOUR_MS, 1000, -1000]);
  }

  cut(node: WalkNode, ms: number): void {
    this.note(`cut off ${node.id} for ${ms} ms`);
    node.cutUntil = this.now + ms;
  }

  /** Drops the messages between two nodes, and repairs the link that failed before. */
  failLink(ends: readonly WalkNode[], ms: number): void {
    const ids = ends.map(({ id }) => id);
    this.note(`fail the link ${ids.join('-')} for ${ms} ms`);
    this.#failedLink = { ids, until: this.now + ms };
  }

  /** Makes a node unavailable until the cluster heals. */
  takeDown(node: WalkNode): void {
    this.cut(node, Infinity);
    this.pause(node, Infinity);
  }

  pause(node: WalkNode, ms: number): void {
    this.note(`pause ${node.id} for ${ms} ms`);
    node.pausedUntil = this.now + ms;
  }

  resendOldMessages(): void {
    this.note('resend old messages');
    for (const message of this.#oldMessages.values()) if (this.chance(0.3)) this.#enqueue(message);
  }

  heal(): void {
    this.note('heal');
    this.isCalm = true;
    this.#failedLink = undefined;
    for (const node of this.nodes) node.pausedUntil = node.cutUntil = 0;
  }

  /** Sends a request from a new client. */
  ask(node: WalkNode, body: Body, idFields?: string[]): Operation {
    const operation = this.history.begin(body, idFields);
    this.#attempt(node, operation);
    return operation;
  }

  /** Advances the time while clients read, append, and retry appends. */
  runLoad(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.#tick()) {
      const node = this.pickNode();
      // This request becomes invalid if a migration overtakes it.
      const field = node.state.applied.versions.service === 1 ? 'id' : 'item';
      if (this.chance(0.2)) this.ask(node, { type: 'append' }, [field]);
      if (this.chance(0.2)) this.ask(this.pickNode(), { type: 'read' });
      if (this.chance(0.04))
        this.#retriedAppend = this.ask(this.pickNode(), { type: 'append', first_incomplete: 1 });
      if (this.#retriedAppend && this.chance(0.06))
        this.#attempt(this.pickNode(), this.#retriedAppend);
    }
  }

  /** Advances the time without new requests. */
  runIdle(ms: number): void {
    for (const end = this.now + ms; this.now < end;) this.#tick();
  }

  /** Returns `false` if the condition doesn't hold within `RECOVERY_MS`. */
  runUntil(isDone: () => boolean): boolean {
    for (const end = this.now + RECOVERY_MS; this.now < end && !isDone();) this.#tick();
    return isDone();
  }

  #tick(): void {
    this.now += TICK_MS;
    const running = this.nodes.filter(({ pausedUntil }) => pausedUntil <= this.now);
    for (const node of running) node.pass(TICK_MS);
    for (let hop = 0; hop < 2; hop++) {
      for (const item of this.#inFlight.splice(0)) {
        const node = this.#getNode(item.message.dest);
        if (item.dueAt <= this.now && running.includes(node)) node.receive(item.message);
        else this.#inFlight.push(item);
      }
      for (const node of running) if (this.isCalm || this.chance(0.7)) node.sync();
    }
    for (const node of running) {
      this.#checkRunning(node);
      if (node.isCompacting && this.#happensUnlessCalm('compaction crash')) this.restart(node);
    }
  }

  #checkRunning(node: WalkNode): void {
    if (node.failure === undefined) return;
    // The cluster doesn't wait for the upgrade of a node that isn't a member.
    if (node.release !== Release.original || !node.failure.includes('Upgrade this node'))
      throw new Error(`crash: ${node.id}: ${node.failure}`);
    node.release = Release.migrating;
    this.restart(node);
  }

  #attempt({ id }: WalkNode, operation: Operation): void {
    operation.attempts++;
    this.#enqueue({ src: operation.client, dest: id, body: operation.body });
  }

  #send(message: Message): void {
    const { src, dest, body } = message;
    if (dest.startsWith('c')) return this.history.recordReply(dest, body);
    if (promotesReceiver(message) && this.#happensUnlessCalm('partition', 0.2))
      this.cut(this.#getNode(dest), 500);
    const isCut = (id: string) => this.#getNode(id).cutUntil > this.now;
    if (isCut(src) !== isCut(dest)) return;
    const link = this.#failedLink;
    if (link && link.until > this.now && link.ids.includes(src) && link.ids.includes(dest)) return;
    const { type, term, epoch, learnerEpoch, incarnation } = body;
    this.#oldMessages.set(
      [src, dest, type, term, epoch ?? learnerEpoch, incarnation].join(),
      message,
    );
    if (this.#happensUnlessCalm('delay')) {
      this.#enqueue(message, this.random.index(MAX_DELAY_MS));
      if (this.chance(0.5)) return; // Otherwise, the delayed message is a duplicate.
    }
    if (!this.#happensUnlessCalm('message loss')) this.#enqueue(message);
  }

  #enqueue(message: Message, delayMs = 0): void {
    this.#inFlight.push({ dueAt: this.now + delayMs, message });
  }

  #happensUnlessCalm(fault: FaultName, probability = 0.05): boolean {
    return !this.isCalm && this.faults.happens(fault, probability);
  }

  #getNode(id: string): WalkNode {
    return this.nodes[Number(id.slice(1))]!;
  }
}

function promotesReceiver({ dest, body }: Message): boolean {
  const entries = (body.entries ?? []) as { joins?: string; rejoins?: string }[];
  return entries.some(({ joins, rejoins }) => (joins ?? rejoins) === dest);
}
