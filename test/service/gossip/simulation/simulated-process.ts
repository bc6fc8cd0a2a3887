import * as fs from 'node:fs';
import type { Random } from './random.ts';
import type { Build, Platform } from './sandbox.ts';
import type { Scheduler, Task } from './scheduler.ts';
import type { Host, SimulatedNats } from './simulated-nats.ts';

export interface ProcessOptions {
  name?: string;
  /** The options of `serve()`. The default is open membership without a disk. */
  serve?: {
    nodes?: string[];
    id?: string;
    dataDir?: string;
    staleness?: number;
    jetstream?: boolean;
  };
  /** How far the system clock is ahead. */
  skewMs?: number;
  latencyMs?: number;
  bytesPerMs?: number;
  /** How long a disk write takes. */
  syncMs?: number;
  /** The heap's limit. All processes of one `Build` must have the same. */
  heapBytes?: number;
}

export interface Surroundings {
  scheduler: Scheduler;
  nats: SimulatedNats;
  random: Random;
  build: Build;
}

/** The system time at the start of a simulation. */
const EPOCH = 1.8e12;

/** A map, and the requests with which the tests use it. */
function defineMap({ defineReplicated, Json, lastWriterWins, request, Type }: any) {
  return defineReplicated({
    name: 'map',
    requests: {
      put: request({ values: Json, remove: Type.Optional(Type.Array(Type.String())) }),
      keys: request({}, { keys: Type.Array(Type.String()) }),
      lacks: request({ facts: Type.Array(Type.String()) }, { fact: Json }),
    },
    isRead: ({ type }: any) => type !== 'put',
    value: lastWriterWins(),
    answer: {
      put: (_: unknown, { values, remove = [] }: any) => ({
        change: { ...values, ...Object.fromEntries(remove.map((key: string) => [key, undefined])) },
        reply: {},
      }),
      keys: (map: object) => ({ reply: { keys: Object.keys(map) } }),
      // See `oracle.ts`. Unlike all keys, this reply fits into one message.
      lacks: (map: object, { facts }: { facts: string[] }) => {
        const fact = facts.find((key) => !(key in map || `d${key.slice(1)}` in map));
        return { reply: { fact: fact ?? null } };
      },
    },
  });
}

/** A process that calls `serve()`, with the real NATS client and file store, in simulated time. */
export class SimulatedProcess implements Host {
  readonly name: string;
  readonly options: ProcessOptions;
  /** The service's log, and anything that the process prints to the console, as an error. */
  readonly logs: { text: string; level: string }[] = [];
  /** Resolves when `serve()` has settled. */
  readonly started: Promise<void>;
  /** The result of `serve()`. */
  service: any;
  /** The reason that `serve()` rejected, or that the service stopped by itself. */
  failure: string | undefined;
  /** The reason that `close()` rejected. */
  loss: string | undefined;
  isAlive = true;
  isCut = false;
  heldTasks: Task[] | undefined;
  latencyMs: number;
  bytesPerMs: number;
  readonly sockets = new Set<object>();
  readonly timers = new Set<{ task?: Task }>();
  readonly #world: Surroundings;
  readonly #instance: ReturnType<Build['acquire']>;
  #isStopping = false;
  readonly #openFiles = new Set<number>();
  /** Each of these functions writes a random part of an unfinished disk write. */
  readonly #tornWrites = new Set<() => void>();

  constructor(world: Surroundings, options: ProcessOptions) {
    this.#world = world;
    this.options = options;
    this.name = options.name ?? 'process';
    this.latencyMs = options.latencyMs ?? 0.5;
    this.bytesPerMs = options.bytesPerMs ?? 1e5;
    this.#instance = world.build.acquire(this.#createPlatform());
    const { service, gossip } = this.#instance.exports;
    const log = (text: string, level = 'info') => this.#log(text, level);
    // Without JetStream, a process needs a disk or this option.
    const hasNoStorage =
      ['absent', 'denied'].includes(world.nats.jetstream.mode) && !options.serve?.dataDir;
    const storage = hasNoStorage && { jetstream: false };
    const settings = {
      nats: 'nats://127.0.0.1:4222',
      nodes: 'auto',
      log,
      ...storage,
      ...options.serve,
    };
    this.started = service.serve(defineMap(gossip), settings as any).then(
      (served: any) => {
        this.service = served;
        served.ended.then((failure?: string) => this.#isStopping || (this.failure = failure));
      },
      (error: Error) => void (this.failure = error.message),
    );
  }

  /** Returns the log lines that match a pattern. */
  grep(pattern: RegExp): string[] {
    return this.logs.map(({ text }) => text).filter((text) => pattern.test(text));
  }

  put(values: object, remove: string[] = []): Promise<unknown> {
    return this.#world.scheduler.settle(this.service.put({ values, remove }));
  }

  async readKeys(): Promise<string[]> {
    return (await this.#world.scheduler.settle<any>(this.service.keys({}))).keys;
  }

  async getStatus(): Promise<any> {
    return (await this.#get('/status')).json();
  }

  async getMetric(name: string): Promise<number> {
    const text = await (await this.#get('/metrics')).text();
    return Number(new RegExp(`^maelstate_${name} (.+)`, 'm').exec(text)?.[1]);
  }

  async isReady(): Promise<boolean> {
    return this.service !== undefined && (await this.#get('/ready')).ok;
  }

  /** Closes the service, and then exits. */
  async stop(signal?: AbortSignal): Promise<void> {
    this.#isStopping = true;
    await this.service.close({ signal }).catch((error: Error) => (this.loss = error.message));
    // After a kill, the copy still counts the dead node's share of the memory.
    if (this.isAlive) this.#world.build.release(this.#instance);
    this.#exit();
  }

  kill(): void {
    if (!this.isAlive) return;
    this.#exit();
    // The kernel still sends the bytes that the process has written.
    for (const socket of this.sockets) (socket as { destroy(): void }).destroy();
  }

  /** Closes the connections of this process, and rejects new ones until `isCut` is reset. */
  cut(): void {
    this.isCut = true;
    this.#world.nats.disconnect(this);
  }

  pause(): void {
    this.heldTasks ??= [];
  }

  /** As in Node.js, the overdue timers run before the I/O that has queued up. */
  resume(): void {
    const timerTasks = new Set([...this.timers].map(({ task }) => task));
    const held = this.heldTasks ?? [];
    this.heldTasks = undefined;
    for (const task of held.toSorted(
      (a, b) => Number(timerTasks.has(b)) - Number(timerTasks.has(a)),
    ))
      this.#after(0, () => task.run?.());
  }

  #exit(): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    for (const writePart of this.#tornWrites) writePart();
    for (const file of this.#openFiles) fs.closeSync(file);
  }

  #get(path: string): Promise<Response> {
    return this.#world.scheduler.settle(
      this.service.fetch(new Request(`http://localhost${path}`), () => true),
    );
  }

  #log(text: string, level: string): void {
    this.logs.push({ text, level });
    if (process.env['VERBOSE'])
      process.stderr.write(
        `${(this.#world.scheduler.time / 1000).toFixed(3)}   ${this.name}: ${text}\n`,
      );
  }

  #after(ms: number, run: () => unknown): Task {
    return this.#world.scheduler.after(ms, run, this);
  }

  #createPlatform(): Platform {
    const { scheduler, nats, random } = this.#world;
    const startedAt = scheduler.time;
    const now = () => Math.floor(EPOCH + (this.options.skewMs ?? 0) + scheduler.time);
    const randomBytes = (length: number) =>
      Buffer.from(Array.from({ length }, () => random.int(0, 255)));
    const print = (...args: unknown[]) => this.#log(args.join(' '), 'error');
    const { timers, promises } = this.#createTimers();
    const idleMonitor = { enable() {}, disable() {}, reset() {}, observe() {}, disconnect() {} };
    return {
      globals: {
        ...timers,
        Date: { now },
        performance: { timeOrigin: now(), now: () => scheduler.time - startedAt },
        Math: { random: random.next },
        console: { log: print, warn: print, error: print },
      },
      modules: {
        'timers/promises': promises,
        net: {
          createConnection: (_port: number, _host: string, onConnect: () => void) =>
            nats.dial(this, onConnect),
        },
        crypto: { randomBytes, randomUUID: () => randomBytes(16).toString('hex') },
        fs: this.#createFileSystem(),
        os: { hostname: () => 'host' },
        child_process: { spawnSync: () => ({ status: 0 }) }, // `flock` finds no holder.
        v8: {
          getHeapStatistics: () => ({
            heap_size_limit: this.options.heapBytes ?? 2e9,
            used_heap_size: 0,
          }),
        },
        perf_hooks: {
          monitorEventLoopDelay: () => idleMonitor,
          PerformanceObserver: function PerformanceObserver() {
            return idleMonitor;
          },
        },
      },
    };
  }

  #createTimers() {
    const createTimer =
      (repeats: boolean) =>
      (run: Function, ms = 0, ...args: unknown[]) => {
        const timer = { task: undefined as Task | undefined, ref: () => timer, unref: () => timer };
        const arm = () => {
          timer.task = this.#after(Math.max(1, Math.ceil(ms) || 1), () => {
            if (repeats) arm();
            else this.timers.delete(timer as never);
            run(...args);
          });
        };
        this.timers.add(timer as never);
        arm();
        return timer;
      };
    const clear = (timer?: any) => this.timers.delete(timer) && (timer.task.run = undefined);
    const setTimeout = createTimer(false);
    const setImmediate = (run: Function, ...args: unknown[]) => {
      this.#after(0, () => run(...args));
      return { unref() {} };
    };
    const delay = (ms: number, value?: unknown, { signal }: { signal?: AbortSignal } = {}) =>
      new Promise((resolve, reject) => {
        signal?.throwIfAborted();
        const abort = () => (clear(timer), reject(signal?.reason));
        const timer = setTimeout(
          () => (signal?.removeEventListener('abort', abort), resolve(value)),
          ms,
        );
        signal?.addEventListener('abort', abort);
      });
    return {
      timers: {
        setTimeout,
        setInterval: createTimer(true),
        clearTimeout: clear,
        clearInterval: clear,
        setImmediate,
      },
      promises: {
        setTimeout: delay,
        setImmediate: (value: unknown) => new Promise((resolve) => setImmediate(resolve, value)),
      },
    };
  }

  /** The files are real, but writes take simulated time, and a kill can tear them. */
  #createFileSystem() {
    const { syncMs = 2 } = this.options;
    const sync = (_file: number, done: Function) => void this.#after(syncMs, () => done(null));
    return {
      openSync: (path: string, flags: string | number, mode?: number) => {
        const file = fs.openSync(
          path,
          typeof flags === 'number' ? flags & ~fs.constants.O_DSYNC : flags,
          mode,
        );
        this.#openFiles.add(file);
        return file;
      },
      closeSync: (file: number) => this.#openFiles.delete(file) && fs.closeSync(file),
      fsyncSync() {},
      fsync: sync,
      fdatasync: sync,
      write: (
        file: number,
        bytes: Buffer,
        offset: number,
        length: number,
        position: number,
        done: Function,
      ) => {
        const write = (count: number) =>
          this.#openFiles.has(file) && fs.writeSync(file, bytes, offset, count, position);
        const writePart = () => write(this.#world.random.pick([0, length, length >> 1]));
        this.#tornWrites.add(writePart);
        this.#after(syncMs, () => {
          this.#tornWrites.delete(writePart);
          write(length);
          done(null, length);
        });
      },
    };
  }
}
