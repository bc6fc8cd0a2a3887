import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Facts, type Observed, Oracle } from './oracle.ts';
import { createRandom, type Random } from './random.ts';
import type { Build } from './sandbox.ts';
import { SERVER_FAULTS } from './simulated-nats.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import { World } from './world.ts';

const IDS = ['n0', 'n1', 'n2', 'n3', 'n4'];

/** How long a fault lasts: less than a retry, a few retries, or longer than any timeout. */
const DURATIONS_MS = [100, 2000, 6000, 32_000];

/** A process that is impaired for less than this must be waited for. The margin is for sampling. */
const BRIEF_MS = 700;

/** How long a stop waits without progress before it fails. */
const STOP_MS = 30_000;

/** The client that sends requests to the processes that are starting. */
const CLIENT = 'c-early';

/** The time in which the processes notice a dead peer, and route around it. */
const NOTICE_MS = 30_000;

interface Disk {
  dataDir: string;
  id: string;
  facts: Facts;
}

/** A process, and what the scenario has done to it. */
interface Member {
  process: SimulatedProcess;
  observed: Observed;
  id: string;
  disk: Disk | undefined;
  /** Whether an earlier process has used that disk. */
  isRestart: boolean;
  startedAt: number;
  /** The processes that were running at its start. */
  elders: Member[];
  stoppingAt?: number;
  /** The last time at which it had no working connection, or didn't exist. */
  disconnectedAt: number;
  /** The last time at which it was disconnected, paused, or on a very slow link. */
  impairedAt: number;
}

const hasStarted = ({ process }: Member) => process.service !== undefined;

/** Runs a random sequence of joins, stops, and faults under a write load, and then heals everything. */
export class Scenario {
  readonly oracle = new Oracle();
  /** The kinds of steps that took place. */
  readonly steps = new Set<string>();
  readonly #world: World;
  readonly #random: Random;
  readonly #settings;
  readonly #directory = mkdtempSync(join(tmpdir(), 'scenario-'));
  readonly #disks: Disk[] = [];
  /** The processes whose end the oracle hasn't been told about. */
  #members: Member[] = [];
  /** The receiver of each of the client's requests, by `msg_id`. */
  readonly #asked: Observed[] = [];
  #nextKey = 0;
  #isWriting = true;
  /** The time at which the last fault ends. */
  #faultyUntil = 0;
  /** The last time at which a process was killed or was stopping, for each such process. */
  readonly #departures = new Map<Member, number>();
  /** The last time at which NATS rejected credentials, a permission, or a subscription. */
  #rejectedAt = -Infinity;

  private constructor(build: Build, seed: number) {
    const random = createRandom(-seed);
    this.#random = random;
    const maxPayload = random.pick([2048, 2 ** 20]);
    const jetstream = random.pick(['absent', 'denied', 'working', 'working', 'working'] as const);
    this.steps.add(`JetStream ${jetstream}`);
    this.#world = new World(build, { seed, maxPayload, jetstream });
    this.#world.nats.onPublish = (subject, data) => {
      if (data.includes('"mapState"')) this.steps.add('state transfer');
      if (subject.endsWith(CLIENT)) this.#receiveReply(JSON.parse(data.toString()).body);
    };
    // A part of a checkpoint or of a large message counts only together with the other parts.
    this.#world.nats.jetstream.onStore = (subject, headers, data) =>
      /\.(entries|copies)/.test(subject) && !headers && this.oracle.recordStored(data.toString());
    this.#settings = {
      // A connection that hangs hides a denial too.
      hasJetStream: jetstream !== 'absent',
      canUseJetStream: jetstream === 'working',
      isOpen: random.chance(0.7),
      diskShare: random.pick([0, 0, 0.4, 1]),
      maxSkewMs: random.pick([0, 0, 2000, 3.6e6]),
      bytesPerMs: random.pick([1e5, 300, 60]),
    };
  }

  static async run(build: Build, seed: number, { onlyLosses = false } = {}): Promise<Scenario> {
    const scenario = new Scenario(build, seed);
    try {
      await scenario.#run(onlyLosses);
    } catch (error) {
      scenario.oracle.report('the scenario completes', (error as Error).stack!);
    } finally {
      scenario.#world.end();
      rmSync(scenario.#directory, { recursive: true });
    }
    return scenario;
  }

  async #run(onlyLosses: boolean): Promise<void> {
    const random = this.#random;
    for (let count = random.int(1, 3); count > 0; count--) {
      this.#join();
      await this.#pass(400);
    }
    for (let count = 0; count < 100; count++) await this.#pass(5);
    if (onlyLosses) return this.#killWriter().then(() => this.#loseEveryProcess());
    const steps = this.#listSteps().filter((_, index) => index < 4 || random.chance(0.7));
    for (let count = random.int(10, 25); count > 0; count--) {
      await random.pick(steps)();
      await this.#pass(random.pick([1, 50, 300, 1000, 3000, 8000]));
    }
    await this.#heal();
    await this.#checkEnd();
  }

  /** The first four steps are part of every scenario. */
  #listSteps(): (() => unknown)[] {
    const { nats } = this.#world;
    const withTarget = (step: (member: Member) => unknown) => () => {
      const member = this.#random.pick(this.#listReadable());
      return member && step(member);
    };
    const stop = withTarget((member) => this.#stop(member));
    const pause = withTarget(({ process }) =>
      this.#inject(
        `pause ${process.name}`,
        () => process.pause(),
        () => process.resume(),
      ),
    );
    const failServer = () => {
      const fault = this.#random.pick(SERVER_FAULTS);
      if (!nats.fault)
        this.#inject(
          fault,
          () => nats.fail(fault),
          () => nats.recover(),
        );
    };
    const failJetStream = () => {
      const mode = this.#random.pick(['down', 'electing', 'full'] as const);
      if (nats.jetstream.mode === 'working')
        this.#inject(
          `JetStream ${mode}`,
          () => (nats.jetstream.mode = mode),
          () => (nats.jetstream.mode = 'working'),
        );
    };
    return [
      () => this.#join(),
      () => [this.#join(), this.#join()],
      stop,
      () => this.#listReadable()[0] && this.#stop(this.#listReadable()[0]!),
      () => this.#members.length > 1 && this.#kill(this.#random.pick(this.#members)),
      failServer,
      failServer,
      () => [failServer(), stop()],
      // The only peers are about to reconnect when a process starts or stops.
      () => [this.#dropConnections(this.#members), this.#join()],
      withTarget((member) => {
        this.#dropConnections(this.#members.filter((other) => other !== member));
        this.#write(member);
        this.#stop(member);
      }),
      failJetStream,
      () => [failJetStream(), this.#join()],
      () => [failJetStream(), stop()],
      () => [pause(), this.#join()],
      () => this.#purge(),
      () => (this.#random.chance(0.5) ? this.#killWriter() : this.#loseEveryProcess()),
      withTarget((member) => this.#overwrite(member)),
      withTarget(({ process }) =>
        this.#inject(
          `freeze ${process.name}`,
          () => nats.freeze(process),
          () => {},
        ),
      ),
      withTarget(({ process }) =>
        this.#inject(
          `cut ${process.name}`,
          () => process.cut(),
          () => (process.isCut = false),
        ),
      ),
      pause,
      withTarget(({ process }) =>
        this.#inject(
          `throttle ${process.name}`,
          () => (process.bytesPerMs = 1),
          () => (process.bytesPerMs = this.#settings.bytesPerMs),
        ),
      ),
    ];
  }

  get #time(): number {
    return this.#world.scheduler.time;
  }

  #note(step: string): void {
    this.steps.add(step.replace(/ p\d+.*/, ''));
    if (process.env['VERBOSE']) process.stderr.write(`${(this.#time / 1000).toFixed(3)} ${step}\n`);
  }

  #inject(fault: string, begin: () => unknown, end: () => unknown): void {
    this.#note(fault);
    begin();
    this.#observeFaults();
    const durationMs = this.#random.pick(DURATIONS_MS);
    this.#faultyUntil = Math.max(this.#faultyUntil, this.#time + durationMs);
    this.#world.scheduler.after(durationMs, () => {
      this.#note(`end of ${fault}`);
      this.#observeFaults();
      end();
    });
  }

  #dropConnections(members: readonly Member[]): void {
    for (const { process } of members.filter((member) => !member.process.isCut)) {
      this.#note(`cut ${process.name} briefly`);
      process.cut();
      this.#world.scheduler.after(100, () => (process.isCut = false));
    }
    this.#observeFaults();
  }

  /** Returns the processes that can respond to a request now. */
  #listReadable(): Member[] {
    return this.#members.filter(
      ({ process, stoppingAt }) =>
        process.service && !process.failure && !process.heldTasks && stoppingAt === undefined,
    );
  }

  /** Starts a process, with a new data directory, with one that an earlier process left, or with none. */
  #join(
    disk = this.#random.chance(0.5) ? this.#random.pick(this.#listFreeDisks()) : undefined,
  ): void {
    const { isOpen, diskShare, maxSkewMs, bytesPerMs } = this.#settings;
    const random = this.#random;
    const freeIds = IDS.filter((id) => this.#members.every((member) => member.id !== id));
    const id = disk?.id ?? random.pick(freeIds);
    if (!freeIds.includes(id)) return;
    const isOldDisk = (disk ??= this.#disks.find((other) => other.id === id)) !== undefined;
    if (!disk && random.chance(diskShare)) {
      disk = { dataDir: join(this.#directory, id), id, facts: this.oracle.addDisk() };
      this.#disks.push(disk);
    }
    const process = this.#world.start({
      serve: { id, ...(!isOpen && { nodes: IDS }), ...(disk && { dataDir: disk.dataDir }) },
      skewMs: random.int(-maxSkewMs, maxSkewMs),
      latencyMs: random.pick([0.5, 2, 30]),
      heapBytes: 8.5e7, // With 10 MB for data, a map soon drops its history.
      syncMs: random.pick([1, 5, 60]),
      bytesPerMs,
    });
    this.#note(
      `${isOldDisk ? 'restart' : 'join'} ${process.name} as ${id}${disk ? ' with a disk' : ''}`,
    );
    const observed = this.oracle.recordStart(process.name, disk?.facts);
    // A process with a fixed list and its own data is ready immediately.
    if (!isOpen && isOldDisk) observed.owed = new Set();
    const [startedAt, elders] = [this.#time, this.#members.filter(hasStarted)];
    this.#members.push({
      process,
      observed,
      id,
      disk,
      isRestart: isOldDisk,
      startedAt,
      elders,
      disconnectedAt: startedAt,
      impairedAt: startedAt,
    });
  }

  #listFreeDisks(): Disk[] {
    return this.#disks.filter((disk) => this.#members.every((member) => member.disk !== disk));
  }

  #stop(member: Member): void {
    if (this.#members.length === 1) return;
    this.#note(`stop ${member.process.name}`);
    member.stoppingAt = this.#time;
    void member.process.stop();
  }

  async #kill(member: Member): Promise<void> {
    this.#note(`kill ${member.process.name}`);
    member.process.kill();
    await this.#recordEnd(member, true);
  }

  async #purge(): Promise<void> {
    const { jetstream } = this.#world.nats;
    if (!jetstream.messages) return;
    for (const member of this.#listReadable()) await this.#read(member);
    const action = this.#random.pick(['purge', 'remove'] as const);
    this.#note(`${action} the stream`);
    this.#faultyUntil = Math.max(this.#faultyUntil, this.#time);
    jetstream[action]();
    this.oracle.recordPurge();
  }

  /** Waits until every fault and departure has been noticed. Returns whether a stream has all data. */
  async #calmDown(): Promise<boolean> {
    this.#isWriting = false;
    const getEnd = () => Math.max(this.#faultyUntil, ...this.#departures.values()) + NOTICE_MS;
    do await this.#pass(10_000);
    while (this.#time < getEnd());
    await this.#converge();
    for (const member of this.#members) await this.#read(member);
    this.#isWriting = true;
    return this.#world.nats.jetstream.messages !== undefined;
  }

  /** Kills a process right after its last acknowledgment. Nothing excuses a loss. */
  async #killWriter(): Promise<void> {
    const hasStream = await this.#calmDown();
    const writer = this.#random.pick(this.#members);
    if (!writer || (this.#members.length === 1 && !hasStream)) return;
    for (let count = 0; count < 3; count++) {
      const key = `u${this.#nextKey++}`;
      await writer.process.put({ [key]: 'x' });
      this.oracle.recordAcknowledgment(writer.observed, key);
    }
    this.#note(`kill a writer ${writer.process.name}`);
    writer.process.kill();
    await this.#forget([writer]);
  }

  async #loseEveryProcess(): Promise<void> {
    if (!(await this.#calmDown())) return;
    const isGraceful = this.#random.chance(0.5);
    this.#note(`${isGraceful ? 'stop' : 'kill'} every process`);
    // A killed process with a disk may have the only copy of its last write.
    for (const { process, observed } of this.#members.filter(({ disk }) => isGraceful || !disk)) {
      const key = `u${this.#nextKey++}`;
      await process.put({ [key]: 'x' });
      this.oracle.recordAcknowledgment(observed, key);
    }
    const ends = this.#members.map(({ process }) => (isGraceful ? process.stop() : process.kill()));
    await this.#world.scheduler.settle(Promise.all(ends));
    await this.#forget(this.#members);
  }

  /** Requires the facts of processes that have ended from the others, or else from a new one. */
  async #forget(ended: Member[]): Promise<void> {
    this.#members = this.#members.filter((member) => !ended.includes(member));
    // A data directory may have the only copy of a killed writer's last writes.
    const facts = ended.flatMap(({ observed, disk }) =>
      disk && ended.length === 1 ? [] : [...observed.facts],
    );
    for (const member of ended) {
      this.#departures.set(member, this.#time);
      this.oracle.recordEnd(member.observed, 'unknown');
    }
    await this.#world.run(100);
    const isNew = this.#members.length === 0;
    if (isNew) this.#join();
    const [heir] = this.#members as [Member];
    if (isNew) await this.#world.scheduler.settle(heir.process.started, 600_000);
    else await this.#pass(NOTICE_MS);
    await this.#read(heir);
    const missing = facts.filter((fact) => !heir.observed.facts.has(fact));
    const rule = isNew ? 'the stream has every write' : 'one kill loses no write';
    if (missing.length > 0) this.oracle.report(rule, `${heir.process.name} lacks ${missing}`);
  }

  /** Overwrites one key until the map drops its history, so that a new process needs a state. */
  #overwrite({ process }: Member): void {
    this.#note(`overwrite ${process.name}`);
    for (const length of [...Array(36).fill(9000), 1])
      process.service.put({ values: { filler: '\u0100'.repeat(length) } }).catch(() => {});
  }

  #write(member = this.#random.pick(this.#listReadable())): void {
    const random = this.#random;
    if (!member) return;
    const { process, observed } = member;
    const old = `u${this.#nextKey - random.int(1, 30)}`;
    const isDeletion = random.chance(0.3) && observed.facts.has(old);
    if (!isDeletion && this.#nextKey > 350) return;
    const key = isDeletion ? `d${old.slice(1)}` : `u${this.#nextKey++}`;
    process.service
      .put({ values: { [key]: 'x'.repeat(random.int(0, 200)) }, remove: isDeletion ? [old] : [] })
      .then(
        () => this.oracle.recordAcknowledgment(observed, key),
        ({ message }: Error) => {
          // A pause can outlast the client's timeout.
          if (member.stoppingAt === undefined && !/did not|time/.test(message))
            this.oracle.report('local writes succeed', `${process.name}: ${message}`);
        },
      );
  }

  async #read({ process, observed }: Member): Promise<void> {
    const known = [...observed.facts];
    this.oracle.recordRead(observed, known, await process.readKeys());
  }

  /** Lets time pass, writes, and shows the oracle whatever changes. */
  async #pass(ms: number): Promise<void> {
    const hasEnded = ({ process }: Member) => !process.isAlive || process.failure !== undefined;
    for (const end = this.#time + ms; this.#time < end;) {
      const isCalm = ms > 5000 && this.#listReadable().length === this.#members.length;
      const stepMs = Math.min(end - this.#time, this.#random.int(1, isCalm ? 600 : 120));
      await this.#world.scheduler.run(stepMs, () => this.#members.some(hasEnded));
      this.#observeFaults();
      for (const member of this.#members.filter(hasEnded)) await this.#observeEnd(member);
      await this.#observeReadiness();
      this.#askStartingProcesses();
      if (this.#isWriting) this.#write();
      await this.#world.run(0);
    }
  }

  #askStartingProcesses(): void {
    const { nats } = this.#world;
    for (const { process, observed } of this.#members.filter((member) => !hasStarted(member))) {
      const subject = nats.listSubjects(process).find((each) => each.endsWith('.claim'));
      // A large request would fill a narrow link.
      const facts = [...observed.stored].slice(-20);
      if (!subject || !this.#random.chance(0.3)) continue;
      const body = { type: 'lacks', facts, msg_id: this.#asked.push(observed) - 1 };
      const message = { src: CLIENT, dest: subject.split('.')[2], body };
      nats.redeliver(
        subject.replace(/\.claim$/, ''),
        Buffer.from(JSON.stringify(message)),
        process,
      );
    }
  }

  #receiveReply({
    in_reply_to,
    code,
    fact,
  }: {
    in_reply_to: number;
    code?: number;
    fact?: string;
  }) {
    if (code === 11) this.steps.add('early request');
    else if (code !== undefined) this.oracle.report('early requests get error 11', `got ${code}`);
    else this.oracle.recordAnswer(this.#asked[in_reply_to]!, fact ? [fact] : []);
  }

  #observeFaults(): void {
    const { nats } = this.#world;
    if (/password|denied|limited/.test(nats.fault ?? '')) this.#rejectedAt = this.#time;
    for (const member of this.#members) {
      const { process } = member;
      const isLogged = process
        .grep(/(Dis|Re)connected/)
        .at(-1)
        ?.includes('Disconnected');
      if (nats.fault || isLogged || nats.countSubscriptions(process) === 0)
        member.disconnectedAt = member.impairedAt = this.#time;
      if (process.heldTasks || process.bytesPerMs === 1) member.impairedAt = this.#time;
      // A process with a disk doesn't need JetStream.
      const isUnavailable = ['down', 'electing'].includes(nats.jetstream.mode);
      if (member.isRestart && !hasStarted(member) && isUnavailable) member.observed.stored.clear();
      if (member.stoppingAt !== undefined) this.#departures.set(member, this.#time);
    }
  }

  async #observeReadiness(): Promise<void> {
    const newlyReady: Member[] = [];
    for (const member of this.#listReadable().filter(({ observed }) => observed.owed)) {
      if (!(await member.process.isReady()))
        this.oracle.report('/ready follows serve()', member.process.name);
      await this.#read(member);
      newlyReady.push(member);
    }
    // The excused processes come first, because the others may have caught up with them.
    for (const isExcused of [true, false])
      for (const member of newlyReady)
        if (this.#mayLackData(member) === isExcused)
          this.oracle.recordReady(member.observed, isExcused);
  }

  /** Returns whether a process has stored data and has warned, or its peers all stayed disconnected after it had connected. */
  #mayLackData({ process, elders, disconnectedAt, isRestart }: Member): boolean {
    const hasStoredData = isRestart || this.#settings.canUseJetStream;
    const hasWarned = process.grep(/without having caught up/).length > 0;
    const isAbsent = (elder: Member) =>
      elder.disconnectedAt >= disconnectedAt + BRIEF_MS || !this.#members.includes(elder);
    return (hasStoredData && hasWarned) || elders.every(isAbsent);
  }

  async #observeEnd(member: Member): Promise<void> {
    const { process, startedAt, stoppingAt = this.#time } = member;
    if (process.failure !== undefined) {
      if (process.service)
        this.oracle.report('NATS never stops a node', `${process.name}: ${process.failure}`);
      else if (this.#rejectedAt < startedAt)
        this.oracle.report('a start waits for NATS', `${process.name}: ${process.failure}`);
      process.kill();
      return this.#recordEnd(member, true);
    }
    const isWell = ({ impairedAt }: Member) => impairedAt < stoppingAt + BRIEF_MS;
    const peers = this.#listReadable().filter((peer) => peer.startedAt < stoppingAt - 2000);
    const hasWitness = isWell(member) && peers.some(isWell);
    // Only a fault, or the transfer of a backlog over a narrow link, can take longer.
    const isNarrow = this.#settings.bytesPerMs < 1000 || this.steps.has('throttle');
    const isPrompt = (hasWitness || member.disk) && !isNarrow;
    const stopMs = this.#time - stoppingAt;
    if (stopMs > (isPrompt ? 10_000 : 4 * STOP_MS))
      this.oracle.report('a stop ends', `${process.name} took ${stopMs} ms`);
    if (process.loss !== undefined) this.steps.add('failed stop');
    if (process.loss !== undefined && (hasWitness || member.disk || stopMs < STOP_MS))
      this.oracle.report('a stop fails only after its wait', `${process.name}: ${process.loss}`);
    const hasKill = [...this.#departures].some(
      ([other, time]) => other.stoppingAt === undefined && time >= stoppingAt,
    );
    // Without JetStream, the data ends with the last process that is connected.
    const stays = (other: Member) =>
      hasStarted(other) && other.stoppingAt === undefined && other.disconnectedAt < stoppingAt;
    const mayBeLast = !this.#settings.canUseJetStream && !this.#members.some(stays);
    await this.#recordEnd(member, process.loss !== undefined || hasKill || mayBeLast);
  }

  async #recordEnd(member: Member, mayLoseWrites: boolean): Promise<void> {
    this.#members = this.#members.filter((other) => other !== member);
    this.#departures.set(member, this.#time);
    member.disconnectedAt = this.#time;
    this.#note(`exit ${member.process.name}${mayLoseWrites ? ', which may lose writes' : ''}`);
    const readable = this.#listReadable();
    for (const other of readable) await this.#read(other);
    const isKnown = readable.length === this.#members.length;
    this.oracle.recordEnd(
      member.observed,
      mayLoseWrites ? 'excused' : isKnown ? 'forbidden' : 'unknown',
    );
  }

  /** Ends the faults and the writes, and starts a process on every data directory. */
  async #heal(): Promise<void> {
    this.#isWriting = false;
    await this.#pass(Math.max(...DURATIONS_MS));
    this.#note('heal');
    for (const disk of this.#listFreeDisks()) this.#join(disk);
    if (this.#members.length === 0) this.#join();
    await this.#pass(10_000);
    await this.#converge();
  }

  /** On a narrow link, several transfers of a long history take minutes. */
  async #converge(): Promise<void> {
    for (let count = 0; count < 60 && !(await this.#hasConverged()); count++)
      await this.#pass(10_000);
  }

  async #hasConverged(): Promise<boolean> {
    const maps = new Set<string>();
    for (const { process } of this.#members) {
      if (!(await process.isReady())) return false;
      if ((await process.getStatus()).gossip.unstoredEntries > 0) return false;
      maps.add((await process.readKeys()).toSorted().join());
    }
    return maps.size <= 1;
  }

  async #checkEnd(): Promise<void> {
    const { oracle } = this;
    for (const member of this.#members) {
      const { process, observed } = member;
      if (!(await process.isReady()))
        return oracle.report(
          'every process becomes ready',
          `${process.name}: ${JSON.stringify(await process.getStatus())}`,
        );
      await this.#read(member);
      const missing = oracle.listMissing(observed);
      if (missing.length > 0)
        oracle.report('acknowledged writes survive', `${process.name} lacks ${missing}`);
      if ((await process.getMetric('nats_disconnected')) !== 0)
        oracle.report('every outage ends', process.name);
    }
    if (!(await this.#hasConverged()))
      oracle.report('processes converge', 'the maps differ, or the stream lacks entries');
    for (const { name, logs, loss, failure } of this.#world.processes)
      for (const { text } of logs.filter(({ level }) => level === 'error'))
        if (!text.endsWith(loss ?? failure ?? '\n'))
          if (!(this.#settings.hasJetStream && text.includes('Cannot use the JetStream stream')))
            oracle.report('nothing logs an error', `${name}: ${text}`);
  }
}
