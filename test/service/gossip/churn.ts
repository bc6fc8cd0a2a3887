import { setTimeout as delay } from 'node:timers/promises';
import { NatsServer } from '../../support/nats/nats-server.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { AppProcess, LARGE_KEYS } from './app-process.ts';

/*
 * Runs real processes without disks through a list of steps, while each of them writes new keys. The
 * oracle knows only what the processes acknowledged and what their reads return. After a process ends,
 * every acknowledged key must be in a remaining process, unless docs/reference/gossip-limits.md
 * names the situation. A key that stays in any process must reach all of them in the end.
 */

/** `target` selects one of the processes to which the step can apply. A step without any is skipped. */
export interface Step {
  type: 'join' | 'joinAndWait' | 'stop' | 'stopTwo' | 'kill' | 'pause' | 'resume' | 'toggleNats';
  target: number;
  /** How long the cluster runs before the next step. */
  waitMs: number;
}

export interface Scenario {
  isOpen: boolean;
  /** Whether a new process needs a state instead of the log. */
  hasDroppedHistory: boolean;
  /** Above the default, a write waits for a round, so a stopping process has more to hand over. */
  staleness: number;
  steps: Step[];
  skipsClose?: boolean;
}

const IDS = ['n0', 'n1', 'n2', 'n3'];

export class Churn {
  /** The violations that the oracle has found. */
  readonly problems: string[] = [];
  /** The steps that took place, with the keys that they were allowed to lose. */
  readonly events: string[] = [];
  readonly #scenario: Scenario;
  readonly #server: NatsServer;
  readonly #all: AppProcess[] = [];
  #running: AppProcess[] = [];
  /** The processes that started during an outage. */
  readonly #waiting: AppProcess[] = [];
  /** The paused processes, with the keys of their last read. */
  readonly #paused = new Map<AppProcess, Set<string>>();
  readonly #excused = new Set<string>();
  #isNatsUp = true;

  private constructor(scenario: Scenario, server: NatsServer) {
    this.#scenario = scenario;
    this.#server = server;
  }

  static async run(scenario: Scenario): Promise<Churn> {
    const churn = new Churn(scenario, await NatsServer.start());
    try {
      await churn.#run();
    } catch (error) {
      churn.problems.push((error as Error).stack ?? String(error));
    } finally {
      await Promise.all(churn.#all.map((app) => app.stop('SIGKILL')));
      await churn.#server.stop();
    }
    return churn;
  }

  /** The logs of all processes, for a failure message. */
  get logs(): string {
    return this.#all.map(({ options, stderr }) => `${options.name}:\n${stderr}`).join('');
  }

  async #run(): Promise<void> {
    for (let count = 0; count < 3; count++) await this.#join(true);
    if (this.#scenario.hasDroppedHistory) await this.#running[1]!.loadHistory();
    await this.#converge();
    for (const step of this.#scenario.steps) {
      await this.#take(step);
      await delay(step.waitMs);
    }
    this.#resumeAll();
    if (!this.#isNatsUp) await this.#toggleNats();
    await this.#converge();
  }

  async #take({ type, target }: Step): Promise<void> {
    const rotate = (apps: AppProcess[]) =>
      apps.map((_, index) => apps[(index + target) % apps.length]!);
    const active = rotate(this.#listActive());
    const select = (apps: AppProcess[], count: number) =>
      apps.slice(0, Math.min(count, this.#running.length - 1));
    const steps: Record<Step['type'], () => unknown> = {
      join: () => this.#join(false),
      joinAndWait: () => this.#join(true),
      stop: () => this.#stop(select(active, 1)),
      stopTwo: () => this.#stop(select(active, 2)),
      kill: () => Promise.all(select(rotate(this.#running), 1).map((app) => this.#kill(app))),
      pause: () => active[0] && this.#pause(active[0]),
      resume: () => this.#paused.size > 0 && this.#resume(rotate([...this.#paused.keys()])[0]!),
      toggleNats: () => this.#toggleNats(),
    };
    await steps[type]();
  }

  async #join(waitsForReady: boolean): Promise<void> {
    const present = [...this.#running, ...this.#waiting];
    const id = IDS.find((free) => present.every(({ options }) => options.id !== free));
    if (!id) return;
    const hasSource = await this.#isAnyConnected(this.#listActive());
    const [first = new Set<string>(), ...others] = await this.#readAll();
    const settled = [...first].filter((key) => others.every((keys) => keys.has(key)));
    const { isOpen, staleness, skipsClose = false } = this.#scenario;
    const name = `p${this.#all.length}`;
    // The oracle can't see into a stream.
    const location = { nats: this.#server.url, cluster: 'churn', id, jetstream: false };
    const nodes = isOpen ? 'auto' : IDS;
    const app = await AppProcess.start({ name, ...location, nodes, staleness, skipsClose });
    this.#all.push(app);
    this.events.push(`join ${name} as ${id}`);
    if (!this.#isNatsUp) return void this.#waiting.push(app);
    if (!hasSource) this.#resumeAll(); // It would wait for a paused process.
    await app.waitUntilListening();
    this.#running.push(app);
    if (!waitsForReady || !hasSource) return;
    await app.waitUntilReady();
    const keys = await app.readKeys();
    const missing = settled.filter((key) => !keys.has(key));
    if (missing.length > 0) this.problems.push(`${name} was ready without ${summarize(missing)}`);
  }

  async #stop(apps: AppProcess[]): Promise<void> {
    if (apps.length === 0) return;
    for (const app of apps) await app.waitUntilWriting();
    const remaining = this.#listActive().filter((app) => !apps.includes(app));
    let canHandOver = await this.#isAnyConnected(remaining);
    for (const app of apps) canHandOver &&= await this.#isAnyConnected([app]);
    const stopping = Promise.all(apps.map((app) => app.stop('SIGTERM')));
    // The stop would otherwise wait for half a minute.
    if (!canHandOver) this.#resumeAll();
    if (!this.#isNatsUp) await this.#toggleNats();
    const codes = await stopping;
    const names = apps.map(({ options }) => options.name).join(' and ');
    if (codes.some((code) => code !== 0)) this.problems.push(`${names} exited with ${codes}`);
    // The data ends with the last process that is connected.
    await this.#recordEnd(
      apps,
      `${canHandOver ? 'stop' : 'unconfirmed stop'} ${names}`,
      !canHandOver,
    );
  }

  async #kill(app: AppProcess): Promise<void> {
    await app.stop('SIGKILL');
    this.#paused.delete(app);
    await this.#recordEnd([app], `kill ${app.options.name}`, true);
  }

  /** Finds the acknowledged keys that no remaining process has. */
  async #recordEnd(apps: AppProcess[], event: string, mayLose: boolean): Promise<void> {
    this.#running = this.#running.filter((app) => !apps.includes(app));
    const expected = this.#listExpected();
    const held = await this.#readAll();
    const missing = expected.filter((key) => !held.some((keys) => keys.has(key)));
    for (const key of missing) this.#excused.add(key);
    this.events.push(missing.length > 0 ? `${event}, without ${summarize(missing)}` : event);
    if (missing.length > 0 && !mayLose) this.problems.push(`${event} lost ${summarize(missing)}`);
  }

  async #pause(app: AppProcess): Promise<void> {
    this.#paused.set(app, await app.readKeys());
    app.signal('SIGSTOP');
    this.events.push(`pause ${app.options.name}`);
  }

  #resume(app: AppProcess): void {
    app.signal('SIGCONT');
    this.#paused.delete(app);
    this.events.push(`resume ${app.options.name}`);
  }

  #resumeAll(): void {
    for (const app of this.#paused.keys()) this.#resume(app);
  }

  async #toggleNats(): Promise<void> {
    this.#isNatsUp = !this.#isNatsUp;
    this.events.push(this.#isNatsUp ? 'NATS returns' : 'outage');
    if (this.#isNatsUp) {
      await this.#server.restart();
      if (this.#waiting.length > 0 && this.#listActive().length === 0) this.#resumeAll();
      for (const app of this.#waiting) await app.waitUntilListening();
      this.#running.push(...this.#waiting.splice(0));
    } else {
      await this.#server.kill();
      for (const app of this.#listActive()) await app.waitUntilCutOff();
    }
  }

  /** Waits until every process is ready, and has every key that it must have by now. */
  async #converge(): Promise<void> {
    for (const app of this.#running) await app.waitUntilReady();
    const expected = this.#listExpected();
    let missing: string[] = [];
    const isComplete = async () => {
      const held = await this.#readAll();
      missing = expected.filter((key) => !held.every((keys) => keys.has(key)));
      return missing.length === 0;
    };
    if (!(await waitUntil(isComplete).catch(() => false)))
      this.problems.push(`Some processes never got ${summarize(missing)}`);
  }

  #listActive(): AppProcess[] {
    return this.#running.filter((app) => !this.#paused.has(app));
  }

  #listExpected(): string[] {
    const loaded = this.#scenario.hasDroppedHistory ? LARGE_KEYS : [];
    const acknowledged = [...loaded, ...this.#all.flatMap(({ keys }) => keys.put)];
    return acknowledged.filter((key) => !this.#excused.has(key));
  }

  /** Returns the keys that each process is known to have. */
  #readAll(): Promise<Set<string>[]> {
    return Promise.all(
      this.#running.map((app) => {
        const lastRead = this.#paused.get(app);
        return lastRead ? new Set([...lastRead, ...app.keys.put]) : app.readKeys();
      }),
    );
  }

  async #isAnyConnected(apps: AppProcess[]): Promise<boolean> {
    if (!this.#isNatsUp) return false;
    for (const app of apps) {
      await app.getStatus(); // A process that has just resumed may not have noticed an outage yet.
      if ((await app.getStatus()).state === 'serving') return true;
    }
    return false;
  }
}

const summarize = (keys: string[]) => `${keys.length} keys (${keys[0]} to ${keys.at(-1)})`;
