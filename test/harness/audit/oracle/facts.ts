/** A fault as `schedule.json` lists it. */
export interface Fault {
  kind: string;
  from: number;
  to: number;
  nodes?: string[];
  /** For each node, the senders whose messages it doesn't get. */
  cuts?: Record<string, string[]>;
  probability?: number;
}

/** The contents of a run's files. */
export interface Transcript {
  options: any;
  schedule: Fault[];
  history: any[];
  journal: any[];
  loadBeganAt: number;
  /** Used only to tell which finding a control run is about, and for other kinds of failure. */
  results: { 'valid?': unknown; findings: { type: string; evidence: { isTried?: boolean }[] }[] };
}

/** All times are in seconds since the workload started. */
export interface Operation {
  node: string;
  worker: number;
  f: string;
  input: any;
  result: any;
  outcome: string;
  error: unknown;
  isFinal: boolean;
  start: number;
  end: number;
}

export interface Message {
  src: string;
  dest: string;
  body: any;
  sentAt: number;
  arrivals: number[];
  /** The positions in the journal of the send, and of the first delivery. */
  sendIndex: number;
  arrivalIndex: number;
}

export const isClient = (id: string) => id.startsWith('c');
export const isNode = (id: string) => /^n\d/.test(id);
export const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0);
export const distinct = <T>(items: T[]) => [...new Set(items)];

/** What happened in a run, according to its history and its messages. */
export class Facts {
  readonly transcript: Transcript;
  readonly nodes: string[];
  readonly operations: Operation[] = [];
  readonly messages: Message[];
  readonly adds: Operation[];
  /** Successful reads, in the order of their invocations. */
  readonly reads: Operation[];
  readonly finalReads: Operation[];
  /** The faults that started, with the times at which they really ended. */
  readonly faults: Fault[];
  /** With `--no-heal`, the state of the cluster at the final operations. */
  readonly lasted: Record<'down' | 'paused' | 'restarted', string[]> & { cuts: string[][] };

  constructor(transcript: Transcript) {
    const { options, schedule, history, journal, loadBeganAt } = transcript;
    this.transcript = transcript;
    this.nodes = Array.from({ length: options.nodeCount }, (_, index) => `n${index}`);
    const workerCount = Number.parseInt(options.concurrency, 10) * options.nodeCount;
    const pending = new Map<number, Operation>();
    for (const { process, type, f, value, time, error, 'final?': isFinal = false } of history) {
      if (process === 'nemesis') continue;
      const end = time / 1e9;
      if (type !== 'invoke') {
        Object.assign(pending.get(process)!, { result: value, outcome: type, error, end });
        continue;
      }
      const worker = process % workerCount;
      const node = this.nodes[worker % options.nodeCount]!;
      const open = { result: undefined, outcome: 'open', error, start: end, end: Infinity };
      pending.set(process, { node, worker, f, input: value, isFinal, ...open });
      this.operations.push(pending.get(process)!);
    }
    const messages = new Map<number, Message>();
    for (const [index, { type, id, time, src, dest, body }] of journal.entries()) {
      const at = (time - loadBeganAt) / 1e9;
      const positions = { sendIndex: index, arrivalIndex: Infinity };
      if (type === 'send')
        messages.set(id, { src, dest, body, sentAt: at, arrivals: [], ...positions });
      else if (messages.get(id)!.arrivals.push(at) === 1) messages.get(id)!.arrivalIndex = index;
    }
    this.messages = [...messages.values()];
    this.adds = this.operations.filter(({ f }) => f === 'add' || f === 'broadcast');
    this.reads = this.operations.filter(({ f, outcome }) => f === 'read' && outcome === 'ok');
    this.finalReads = this.reads.filter(({ isFinal }) => isFinal);
    const starts = history.filter(({ f }) => f.startsWith('start-'));
    this.faults = schedule
      .filter(({ kind, from }) =>
        starts.some(({ f, time }) => f === `start-${kind}` && Math.abs(time / 1e9 - from) < 1e-3),
      )
      .map((fault) => {
        const isLasting = options.noHeal && fault.to > 1000;
        return { ...fault, to: isLasting ? Infinity : Math.min(fault.to, options.timeLimit) };
      });
    const healed = { down: [], paused: [], restarted: [], cuts: [] };
    this.lasted = history.find(({ f }) => f === 'lasted')?.value ?? healed;
  }

  get isSet(): boolean {
    return ['broadcast', 'g-set'].includes(this.transcript.options.workload);
  }

  get isCounter(): boolean {
    return this.transcript.options.workload.endsWith('counter');
  }

  isCut(src: string, dest: string): boolean {
    return this.lasted.cuts.some(([from, to]) => from === src && to === dest);
  }

  isRunning(node: string): boolean {
    return ![...this.lasted.down, ...this.lasted.paused].includes(node);
  }

  isLinked(a: string, b: string): boolean {
    return this.isRunning(a) && this.isRunning(b) && !this.isCut(a, b) && !this.isCut(b, a);
  }

  /** Returns the nodes that a node can reach at the end, optionally over some links only. */
  getComponent(node: string, mayUse = (_a: string, _b: string) => true): string[] {
    const reached = new Set([node]);
    for (const a of reached)
      for (const b of this.nodes) if (this.isLinked(a, b) && mayUse(a, b)) reached.add(b);
    return this.nodes.filter((id) => reached.has(id));
  }

  /** Returns the `init` requests that restarted a node. */
  getRestarts(node: string): Message[] {
    return this.messages.filter(({ dest, body }) => dest === node && body.type === 'init').slice(1);
  }

  /** Returns the kills of a node that took place. A kill can wait for replication, even forever. */
  getKills(node: string): Fault[] {
    return this.faults.filter(({ kind, nodes, from, to }) => {
      if (kind !== 'kill' || !nodes!.includes(node)) return false;
      if (to === Infinity) return this.lasted.down.includes(node);
      const restarts = this.getRestarts(node);
      return restarts.some(({ sentAt }) => sentAt >= from && sentAt < to + 0.01);
    });
  }

  /** A paused node handles a message when it resumes. */
  getHandlingTime(node: string, arrival: number): number {
    const pause = this.faults.find(
      ({ kind, nodes, from, to }) =>
        kind === 'pause' && nodes!.includes(node) && from <= arrival && arrival < to,
    );
    return pause ? this.getHandlingTime(node, pause.to) : arrival;
  }

  getFinalReads(node: string): Operation[] {
    return this.finalReads.filter((read) => read.node === node);
  }

  /** Returns the node's reads that decide what it ended with. */
  getLastReads(node: string): Operation[] {
    const finalReads = this.getFinalReads(node);
    if (finalReads.length > 0) return finalReads;
    return this.reads.filter((read) => read.node === node).slice(-1);
  }
}
