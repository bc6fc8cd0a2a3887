import { setTimeout as delay } from 'node:timers/promises';
import type { EndpointId } from '../../node/wire/message.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { CONNECT_TIMEOUT_MS } from '../../transport/nats/connect-to-nats.ts';
import { raceTasks } from '../common/any-signal.ts';
import { checkCanJoin } from '../nats/gossip-problems.ts';
import { getReportSubject, type NodeReport, requestNodeReports } from '../nats/node-report.ts';
import { BUSY_WAIT_MS } from '../nats/peer-reports.ts';
import { RECONNECT_WAIT_MS } from './connection-machine.ts';
import type { GossipNode } from './gossip-node.ts';
import { LOOKUP_INTERVAL_MS, lookUpMembers, routeAround } from './member-lookups.ts';
import { ReadyPeerProbe } from './ready-peer-probe.ts';

/** How long no peer must be connected. A peer tries to reconnect at least twice per second. */
const ABSENT_WAIT_MS = 1000;

/** The same after an outage, which can leave a peer in an attempt to connect that hangs. */
const ABSENT_WAIT_AFTER_OUTAGE_MS = RECONNECT_WAIT_MS + CONNECT_TIMEOUT_MS;

/** How long a node with stored data waits for a silent peer, and any node for a peer that it has lost. */
const PEER_WAIT_MS = 10_000;

/** For this many rounds after its report, a peer counts as responding. */
const FRESH_ROUNDS = 4;

export interface CatchUpOptions {
  /** Whether the node's disk has the data of an earlier process that was ready. */
  hasOwnData: boolean;
  /** The reports that the peers sent before the node started. */
  reports: readonly NodeReport[];
  /** Resolves to whether the cluster already had a stream. It has no timeout. */
  loadStream(): Promise<boolean>;
}

/**
 * Gets a starting node its data. The node has it in one of three ways:
 *
 * 1. It has caught up with a _source_, which is a ready peer, and has loaded the stream unless that fails.
 * 2. It has loaded the stream, if there is one, and no peer with data is connected.
 * 3. It has stored data, from an existing stream or its own disk, and its peers stay silent.
 */
export class CatchUp {
  readonly #node: GossipNode;
  readonly #options: CatchUpOptions;
  /** The latest report of each peer, and the round in which it arrived. */
  readonly #reports = new Map<EndpointId, { report: NodeReport; round: number }>();
  /** For each source, the number of entries that it had when it was first seen as one. */
  readonly #sources = new Map<EndpointId, number>();
  #round = 0;
  /** The number of requests for reports that NATS has denied since the last report or outage. */
  #denials = 0;
  #hadSource = false;
  #loading: Promise<void> | undefined;
  /** The result of `loadStream`. */
  #hadStream: boolean | undefined;

  constructor(node: GossipNode, options: CatchUpOptions) {
    this.#node = node;
    this.#options = options;
    for (const report of options.reports) this.#record(report);
  }

  /** @throws UsageError if the node can't use the stream, or can't join its peers. */
  async run(signal: AbortSignal): Promise<void> {
    const { id, progress, stream, log, notify } = this.#node;
    const probe = new ReadyPeerProbe(this.#node);
    this.#sendSources();
    const outcome = await raceTasks(signal, (stop) => [
      progress.waitFor(({ isCaughtUp }) => isCaughtUp, stop).then(() => 'caught up'),
      this.#waitUntilAlone(probe, stop).then(() => 'alone'),
      this.#watchSources(stop).then(() => 'silence'),
    ]).finally(() => probe.close());
    if (outcome === 'caught up') {
      // The source can be missing the last writes of a process that has ended.
      const isLoaded = this.#load().then(() => true);
      while (!(await Promise.race([isLoaded, sleep(signal)]))) if (stream?.isFailing) break;
      return;
    }
    notify({ type: 'sources.changed', sources: undefined });
    if (outcome === 'alone' && !this.#hadSource) return;
    const text = `${id} is ready without having caught up, because its peers ${outcome === 'alone' ? 'have disconnected' : "don't respond"}. It lacks any writes that only they have.`;
    log(text, 'warning');
  }

  #load(): Promise<void> {
    return (this.#loading ??= this.#options.loadStream().then((hadStream) => {
      this.#hadStream = hadStream;
    }));
  }

  /** Resolves when the stream is loaded, and no peer with data has been connected for a while. */
  async #waitUntilAlone(probe: ReadyPeerProbe, signal: AbortSignal): Promise<void> {
    const { wire, membership, hadOutage } = this.#node;
    for (let absentMs = 0; ; await sleep(signal)) {
      const reports = this.#listFreshReports();
      // Processes that restart with their disks are all in the queue group, and don't wait for each other.
      const isAlone =
        wire.isOpen &&
        !reports.some(({ node }) => this.#sources.has(node)) &&
        ((this.#options.hasOwnData && reports.length > 0) || !(await probe.hasPeer()));
      const mayReturn = this.#hadSource && membership?.expectsPeers !== false;
      const usualMs = hadOutage() ? ABSENT_WAIT_AFTER_OUTAGE_MS : ABSENT_WAIT_MS;
      const isLong = absentMs >= (mayReturn ? PEER_WAIT_MS : usualMs);
      if (isAlone && isLong && this.#hadStream !== undefined) return;
      absentMs = isAlone ? absentMs + LOOKUP_INTERVAL_MS : 0;
    }
  }

  /** Tells the node about its sources and its stopped peers. Resolves if it may give up on silent ones. */
  async #watchSources(signal: AbortSignal): Promise<void> {
    const node = this.#node;
    const { id, wire, getStatus, log } = node;
    let silentMs = 0;
    let loadError: unknown;
    for await (const lookups of lookUpMembers(node, signal)) {
      if (loadError) throw loadError;
      // A silent hub may be preparing this node's data, and the next hub may be behind too.
      routeAround(node, lookups, ['stopped']);
      if (!lookups.isNewRound) continue;
      const reports = this.#listFreshReports();
      checkCanJoin(node, reports);
      const { unreached } = getStatus();
      const isReceiving = reports.some(
        ({ node: peer }) => this.#sources.get(peer)! > 0 && !unreached.includes(peer),
      );
      // Otherwise, the same data would arrive twice.
      if (!isReceiving) this.#load().catch((error: unknown) => (loadError = error));
      const isLoaded = this.#hadStream !== undefined;
      silentMs = isLoaded && wire.isOpen && !isReceiving ? silentMs + LOOKUP_INTERVAL_MS : 0;
      if (silentMs > PEER_WAIT_MS && (this.#hadStream || this.#options.hasOwnData)) return;
      if (silentMs === 2 * PEER_WAIT_MS) {
        const text = `${id} is waiting for a process of cluster "${wire.cluster}" that has the data, but doesn't send it. It starts when that process responds or disconnects.`;
        log(text, 'warning');
      }
      if (!wire.isOpen) this.#denials = 0;
      if (this.#denials * LOOKUP_INTERVAL_MS > BUSY_WAIT_MS) this.#chooseSourceWithoutReports();
      this.#round++;
      this.#sendSources();
      void this.#requestReports();
    }
  }

  /** @throws UsageError if only a report can tell which peer has the data. */
  #chooseSourceWithoutReports(): void {
    const { id, wire, membership, getStatus } = this.#node;
    const peers = getStatus().members.filter((member) => member !== id);
    if (membership || peers.length > 1)
      throw new UsageError(
        `${id} can't tell which peer has the data. Its NATS user needs permission to publish to ${getReportSubject(wire.cluster)}.`,
      );
    for (const peer of peers) this.#sources.set(peer, 0);
  }

  /** Calls overlap, so that a slow peer doesn't delay the others. */
  async #requestReports(): Promise<void> {
    const { wire } = this.#node;
    const onDenied = () => void this.#denials++;
    for await (const report of requestNodeReports(wire, PEER_WAIT_MS, PEER_WAIT_MS, onDenied)) {
      this.#denials = 0;
      this.#record(report);
    }
  }

  #record(report: NodeReport): void {
    const { node: peer, kind, state, gossip } = report;
    // An ending peer no longer reports whether it was behind.
    if (state === 'ending') return void this.#reports.delete(peer);
    this.#reports.set(peer, { report, round: this.#round });
    const accepts = gossip?.isOpen || gossip?.members.includes(this.#node.id);
    if (gossip && !gossip.isBehind && accepts && kind === this.#node.kind) {
      // A peer that has restarted can have fewer entries than before.
      this.#sources.set(peer, Math.min(gossip.entries, this.#sources.get(peer) || Infinity));
      this.#hadSource ||= gossip.entries > 0;
    } else this.#sources.delete(peer);
  }

  #listFreshReports(): NodeReport[] {
    const fresh = [...this.#reports.values()].filter(
      ({ round }) => this.#round - round < FRESH_ROUNDS,
    );
    return fresh.map(({ report }) => report);
  }

  #sendSources(): void {
    const { stream, notify } = this.#node;
    // An empty peer may be ready only because it doesn't use JetStream.
    const needsEntries = stream !== undefined && this.#hadStream === undefined;
    const sources = [...this.#sources].filter(([, entries]) => entries > 0 || !needsEntries);
    notify({ type: 'sources.changed', sources: Object.fromEntries(sources) });
  }
}

/** Unlike `setTimeout`, this isn't affected by the fake timers of an application's tests. */
const sleep = (signal: AbortSignal) => delay(LOOKUP_INTERVAL_MS, false, { signal, ref: false });
