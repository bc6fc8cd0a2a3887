import { type Json, type NodeDefinition, seeded } from 'maelstate';
import TinyQueue from 'tinyqueue';
import { type AnyActor, createActor } from 'xstate';
import { watchActors } from '../../../src/node/xstate/internals.ts';
import { releaseRestoredData } from '../../../src/service/gossip/after-restore.ts';

interface Task {
  at: number;
  order: number;
  run?: (() => void) | undefined;
}

export interface ClusterOptions {
  nodeCount: number;
  hasDisks?: boolean;
  isService?: boolean;
  /** The memory that a service may use, in bytes. */
  memoryLimit?: number;
  seed?: number;
}

/** One node's surroundings, which outlast its processes. A test can change them at any time. */
class Host {
  actor: AnyActor | undefined;
  /** The synced snapshot, as JSON. */
  snapshot: string | undefined;
  /** The synced records that follow the snapshot. */
  disk: { values: Json[] }[] = [];
  /** Whether the disk stores optional snapshots. A real one writes them in the background. */
  compacts = true;
  syncMs = 2;
  /** The speed of the node's connection in each direction, which all of its links share. */
  bytesPerSecond = Infinity;
  /** How far the node's system clock is ahead. */
  skewMs = 0;
  /** The `--staleness` of the node's next process. */
  stalenessMs = 600;
  /** The shortest delay of a timer, which is 1 ms in Node.js. */
  minTimerMs = 0;
  /** The messages and timers that wait while the process is paused. */
  paused: (() => void)[] | undefined;
  receivedBytes = 0;
  receivedMessages = 0;
  logs: string[] = [];
  busyUntil = { sending: 0, receiving: 0 };
}

/**
 * Runs gossip nodes in simulated time. Unlike the simulator, it can limit a node's bandwidth and set
 * the speed of each disk.
 */
export class GossipCluster {
  readonly ids: string[];
  readonly hosts: Host[];
  time = 0;
  /** Returns the delay of each copy of a message. An empty list drops the message. */
  getDelays: (from: number, to: number, body: any) => number[] = () => [10];
  /** Runs a node's handler of a message or a timer. A benchmark can replace it to measure the node. */
  runOn = (_node: number, handle: () => void) => handle();
  readonly #node: NodeDefinition;
  readonly #machines = new Map<number, any>();
  readonly #options: ClusterOptions;
  readonly #tasks = new TinyQueue<Task>([], (a, b) => a.at - b.at || a.order - b.order);
  readonly #replies = new Map<number, (reply: any) => void>();
  #lastNumber = 0;

  constructor(node: NodeDefinition, options: ClusterOptions) {
    this.#node = node;
    this.#options = options;
    this.ids = Array.from({ length: options.nodeCount }, (_, index) => `n${index}`);
    this.hosts = this.ids.map(() => new Host());
  }

  schedule(afterMs: number, run: () => void): Task {
    const task = { at: this.time + afterMs, order: ++this.#lastNumber, run };
    this.#tasks.push(task);
    return task;
  }

  run(ms: number): void {
    const end = this.time + ms;
    while ((this.#tasks.peek()?.at ?? Infinity) <= end) {
      const task = this.#tasks.pop()!;
      this.time = task.at;
      task.run?.();
    }
    this.time = end;
  }

  /** Sends a request. Returns the reply if it is immediate, and passes any reply to `onReply`. */
  ask(node: number, body: object, onReply?: (reply: any) => void): any {
    let result: unknown;
    const id = ++this.#lastNumber;
    this.#replies.set(id, (reply) => {
      result = reply;
      onReply?.(reply);
    });
    this.#deliver('c1', node, { ...body, msg_id: id });
    return result;
  }

  getStatus(node: number) {
    return this.#node.gossipStatus!(this.hosts[node]!.actor!.getSnapshot());
  }

  /** Kills a node, which loses its unsynced records. */
  stop(node: number): void {
    const host = this.hosts[node]!;
    host.actor?.stop();
    host.actor = host.paused = undefined;
  }

  /** Kills a node, and replaces its disk with an empty one. */
  erase(node: number): void {
    this.stop(node);
    Object.assign(this.hosts[node]!, { snapshot: undefined, disk: [] });
  }

  /** Suspends a process. Its messages and timers queue up, and run in order when it continues. */
  pause(node: number, ms: number): void {
    const host = this.hosts[node]!;
    if (host.paused) return;
    const queue: (() => void)[] = (host.paused = []);
    this.schedule(ms, () => {
      if (host.paused !== queue) return;
      host.paused = undefined;
      for (const handle of queue) this.runOn(node, handle);
    });
  }

  start(node: number): void {
    this.stop(node);
    const host = this.hosts[node]!;
    const { hasDisks, isService, memoryLimit = Infinity, seed = 0 } = this.#options;
    const startSkewMs = host.skewMs;
    const now = () => 1.8e12 + this.time + startSkewMs;
    const snapshot = host.snapshot !== undefined && { snapshot: JSON.parse(host.snapshot) };
    const input = {
      nodeId: this.ids[node],
      nodeIds: this.ids,
      incarnation: Math.floor(now()),
      random: seeded(seed + ++this.#lastNumber),
      now,
      wallClock: () => 1.8e12 + this.time + host.skewMs,
      ...(hasDisks && { kept: { ...snapshot, records: [...host.disk] } }),
      ...(isService && { isService, memory: () => ({ used: 0, limit: memoryLimit }) }),
    };
    const clock = {
      setTimeout: (run: () => void, ms: number) => {
        // A timer can be cancelled while it waits for the end of a pause.
        const fire = () => this.#dispatch(node, () => task.run && run());
        const task = this.schedule(Math.max(Math.ceil(ms), host.minTimerMs), fire);
        return task;
      },
      clearTimeout: (task?: Task) => void (task && (task.run = undefined)),
    };
    const machine = this.#getMachine(host.stalenessMs);
    const actor: AnyActor = (host.actor = createActor(machine, { input, clock }));
    if (input.kept) releaseRestoredData(input.kept);
    const send = ({ dest, body }: any) => this.#send(node, dest, JSON.stringify(body));
    watchActors(actor, (started) => started.on('send', send), Boolean);
    actor.on('log', ({ text }: any) => host.logs.push(text));
    this.#connectDisk(node, actor);
    const rethrow = (error: unknown) => () => {
      throw error;
    };
    actor.subscribe({ error: (error) => this.schedule(0, rethrow(error)) });
    actor.start();
    // This message does nothing but end the wait after `init`, as Maelstrom's `topology` does.
    actor.send({ type: 'leave', src: 'c1', body: { type: 'leave' } });
  }

  #connectDisk(node: number, actor: AnyActor): void {
    const host = this.hosts[node]!;
    let [appended, syncedAt] = [0, 0];
    const write = (complete: () => void) => {
      syncedAt = Math.max(syncedAt, this.time + host.syncMs);
      this.schedule(syncedAt - this.time, () => host.actor === actor && complete());
    };
    actor.on('disk.append', ({ records }: any) => {
      const upTo = (appended += records.length);
      write(() => {
        host.disk.push(...records);
        this.#dispatch(node, () => actor.send({ type: 'disk.synced', upTo } as never));
      });
    });
    actor.on('disk.snapshot', ({ snapshot, isSummary }: any) => {
      const text = JSON.stringify(snapshot);
      if (host.compacts || !isSummary) write(() => ([host.snapshot, host.disk] = [text, []]));
    });
  }

  #getMachine(staleness: number) {
    if (!this.#machines.has(staleness))
      this.#machines.set(staleness, this.#node.create({ staleness }).machine);
    return this.#machines.get(staleness);
  }

  #dispatch(node: number, handle: () => void): void {
    const { paused } = this.hosts[node]!;
    if (paused) paused.push(handle);
    else this.runOn(node, handle);
  }

  #send(from: number, dest: string, text: string): void {
    const body = JSON.parse(text);
    if (dest === 'c1') {
      this.#replies.get(body.in_reply_to)!(body);
      this.#replies.delete(body.in_reply_to);
      return;
    }
    const to = this.ids.indexOf(dest);
    const receive = () => {
      this.hosts[to]!.receivedBytes += text.length;
      this.hosts[to]!.receivedMessages++;
      this.#deliver(this.ids[from]!, to, body);
    };
    const sendingMs = this.#transfer(from, 'sending', text.length);
    for (const delay of this.getDelays(from, to, body)) {
      this.schedule(sendingMs + delay, () =>
        this.schedule(this.#transfer(to, 'receiving', text.length), receive),
      );
    }
  }

  /** Queues bytes on a node's connection, and returns the time until they have passed. */
  #transfer(node: number, direction: 'sending' | 'receiving', bytes: number): number {
    const { busyUntil, bytesPerSecond } = this.hosts[node]!;
    const startsAt = Math.max(this.time, busyUntil[direction]);
    busyUntil[direction] = startsAt + (1000 * bytes) / bytesPerSecond;
    return busyUntil[direction] - this.time;
  }

  #deliver(src: string, to: number, body: any): void {
    this.#dispatch(to, () => {
      const event = this.#getMachine(600).schemas.decode({ src, dest: this.ids[to], body });
      if (event.type !== body.type) throw new Error(`n${to} rejects ${JSON.stringify(body)}`);
      this.hosts[to]!.actor?.send(event);
    });
  }
}
