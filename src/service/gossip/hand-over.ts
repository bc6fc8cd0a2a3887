import { setTimeout as delay } from 'node:timers/promises';
import type { EndpointId } from '../../node/wire/message.ts';
import { countBeyond } from '../../replication/gossip/crdts/replicated-log.ts';
import { hasConfirmed } from '../../replication/gossip/membership/handover.ts';
import { raceTasks } from '../common/any-signal.ts';
import { listReports, type NodeReport } from '../nats/node-report.ts';
import { getNextTimeout, REPORT_TIMEOUT_MS } from '../nats/peer-reports.ts';
import { RECONNECT_WAIT_MS } from './connection-machine.ts';
import type { GossipNode } from './gossip-node.ts';
import { LOOKUP_INTERVAL_MS, lookUpMembers, routeAround } from './member-lookups.ts';
import { ReadyPeerProbe } from './ready-peer-probe.ts';

/** How long a stop waits without progress for the writes that would otherwise be lost. */
const STOP_TIMEOUT_MS = 30_000;

/** How long one attempt to reach all peers can fail to advance, or last once the stream has the log. */
const ATTEMPT_TIMEOUT_MS = 3000;

/** While everything works, a stop ends within this time, so it logs nothing. */
const USUAL_STOP_MS = 1000;

/** The upload of a large entry counts as an advance in steps of this size. A batch is smaller. */
const UPLOAD_STEP_BYTES = 2 * 1024 * 1024;

const isStopping = ({ state }: NodeReport) => state === 'leaving' || state === 'ending';

/** Passes a stopping node's log on, until a disk, the stream, or a peer that stays has all of it. */
export class Handover {
  readonly #node: GossipNode;
  #isFlushing = false;
  #hasReconnected = false;

  constructor(node: GossipNode) {
    this.#node = node;
  }

  /**
   * @param giveUp Ends the wait early.
   * @throws Error if the stop may lose writes.
   */
  async run(giveUp: AbortSignal, signal: AbortSignal): Promise<void> {
    const probe = new ReadyPeerProbe(this.#node);
    const reason = await raceTasks(signal, (stop) => [
      this.#repeatUntilSafe(probe, stop),
      this.#watchProgress(giveUp, stop),
    ]).finally(() => probe.close());
    if (reason === undefined || this.#countUnconfirmed() === 0) return;
    throw new Error(
      `${this.#describeUnconfirmed()}, and ${reason}. Writes that only this process has are lost. Stop a process only while NATS works, and either JetStream or another process.`,
    );
  }

  async #repeatUntilSafe(probe: ReadyPeerProbe, signal: AbortSignal): Promise<undefined> {
    const { wire, stream, hasDisk, mergeHeld } = this.#node;
    /** The time since which no peer that stays has been connected. */
    let aloneSince: number | undefined;
    for (let timeoutMs = REPORT_TIMEOUT_MS; ;) {
      mergeHeld();
      const [confirmedBy] = await Promise.all([this.#passToPeers(signal), this.#flush()]);
      mergeHeld();
      if (stream?.missingCount && !stream.isFailing) await this.#flush();
      if (hasDisk || stream?.missingCount === 0) return;
      if (!stream && this.#hasNoPeers()) return;
      // The peers' earlier confirmations are all that a process can know during an outage.
      if (!stream && !wire.isOpen && this.#countUnconfirmed() === 0) return;

      // A peer that stops after this report passes the entries on. One that is behind wouldn't.
      const isHeir = (report: NodeReport) =>
        confirmedBy.includes(report.node) && !isStopping(report) && !report.gossip?.isBehind;
      const reports = wire.isOpen ? await listReports(wire, timeoutMs, timeoutMs, isHeir) : [];
      if (reports.some(isHeir)) return;
      if (reports.length === 0) timeoutMs = getNextTimeout(timeoutMs, ATTEMPT_TIMEOUT_MS);

      // Without a stream, the user has chosen that the data ends with the last process.
      const mayBeLast = !stream && this.#node.isSettled() && reports.every(isStopping);
      const isAlone = mayBeLast && !(await probe.hasPeer().catch(() => true));
      aloneSince = isAlone ? (aloneSince ?? performance.now()) : undefined;
      if (isAlone && performance.now() - aloneSince! >= this.#getReconnectWaitMs(reports)) return;
      await delay(LOOKUP_INTERVAL_MS, undefined, { signal });
    }
  }

  #hasNoPeers(): boolean {
    const { membership, getStatus } = this.#node;
    return membership ? !membership.expectsPeers : getStatus().members.length === 1;
  }

  /** An open member announces its departure. In a fixed list, a stop looks like a disconnect. */
  #getReconnectWaitMs(reports: readonly NodeReport[]): number {
    const { membership, getStatus } = this.#node;
    if (reports.length > 0 && reports.length >= getStatus().members.length - 1) return 0;
    return membership ? ATTEMPT_TIMEOUT_MS : RECONNECT_WAIT_MS;
  }

  async #flush(): Promise<void> {
    this.#isFlushing = true;
    await this.#node.stream?.flush();
    this.#isFlushing = false;
  }

  /** Sends the log to the running peers, as long as that advances. Returns those that have confirmed it. */
  async #passToPeers(signal: AbortSignal): Promise<EndpointId[]> {
    const node = this.#node;
    const { wire, membership, hasDisk, progress, stream } = node;
    const request = () => {
      membership?.announce(); // A peer that has forgotten this process would reject its entries.
      node.notify({ type: 'handover.start' });
    };
    const repeatRequests = async (stop: AbortSignal) => {
      let [mark, stalledMs, totalMs] = [this.#measure(), 0, 0];
      for await (const lookups of lookUpMembers(node, stop)) {
        const elapsedMs = lookups.isNewRound ? LOOKUP_INTERVAL_MS : 0;
        const previous = mark;
        mark = this.#measure();
        stalledMs = mark === previous ? stalledMs + elapsedMs : 0;
        totalMs += elapsedMs;
        const isInStream = stream?.missingCount === 0;
        const isStored = hasDisk || isInStream;
        const isOverdue = (isInStream ? totalMs : stalledMs) > ATTEMPT_TIMEOUT_MS;
        if (isOverdue && !isStored) await this.#replaceCloggedConnection();
        const isAlone = lookups.peers.every(({ presence }) => presence === 'stopped');
        if (isOverdue || isAlone || (isStored && !wire.isOpen)) return;
        if (stop.aborted || progress.current.handover === 'complete') return;
        if (totalMs > LOOKUP_INTERVAL_MS && lookups.isNewRound && wire.isOpen) request();
        routeAround(node, lookups, ['silent', 'stopped']);
      }
    };
    routeAround(node, { peers: [] }, []);
    request();
    await raceTasks(signal, (stop) => [
      progress.waitFor(({ handover }) => handover === 'complete', stop),
      repeatRequests(stop),
    ]);
    const { peers, handoverTarget } = node.getContext();
    return peers.filter((peer) => hasConfirmed(peer, handoverTarget!)).map(({ id }) => id);
  }

  /** The peers' responses can be queued behind a large message, which a new connection drops. */
  async #replaceCloggedConnection(): Promise<void> {
    const { wire, reconnect } = this.#node;
    if (this.#hasReconnected || !wire.isOpen) return;
    const response = wire.connection.flush().catch(() => {});
    if (!(await Promise.race([response, delay(LOOKUP_INTERVAL_MS, true, { ref: false })]))) return;
    this.#hasReconnected = true;
    reconnect();
  }

  /** Returns a value that changes when a peer receives more of the log, or NATS more of a large entry. */
  #measure(): string {
    const { progress, wire } = this.#node;
    const uploadSteps = Math.floor(wire.session.unconfirmedBytes / UPLOAD_STEP_BYTES);
    return `${progress.current.handoverSteps ?? 0} ${uploadSteps}`;
  }

  /** Logs the unconfirmed writes, and resolves to the reason for giving up on them. */
  async #watchProgress(giveUp: AbortSignal, signal: AbortSignal): Promise<string> {
    const { wire, stream, hasDisk, log } = this.#node;
    let [mark, missing, hasLogged] = ['', Infinity, false];
    for (
      let stalledMs = 0, totalMs = 0;
      stalledMs < STOP_TIMEOUT_MS;
      totalMs += LOOKUP_INTERVAL_MS
    ) {
      const isLate = totalMs >= USUAL_STOP_MS || !wire.isOpen || stream?.isFailing;
      if (isLate && !hasLogged && !hasDisk && this.#countUnconfirmed() > 0) {
        hasLogged = true;
        log(`${this.#describeUnconfirmed()}, so its stop waits for that.`, 'warning');
      }
      await delay(LOOKUP_INTERVAL_MS, undefined, { signal });
      if (giveUp.aborted) return 'the signal of close() has aborted';
      // A flush ends by itself when JetStream stops responding.
      const isStoring = this.#isFlushing && wire.isOpen && stream?.isFailing === false;
      const { missingCount = Infinity } = stream ?? {};
      const hasAdvanced = isStoring || missingCount < missing || this.#measure() !== mark;
      [mark, missing] = [this.#measure(), Math.min(missing, missingCount)];
      stalledMs = hasAdvanced ? 0 : stalledMs + LOOKUP_INTERVAL_MS;
    }
    return `its stop has made no progress for ${STOP_TIMEOUT_MS / 1000} seconds`;
  }

  #countUnconfirmed(): number {
    const { hasDisk, stream, getContext } = this.#node;
    if (hasDisk || (!stream && this.#hasNoPeers())) return 0;
    const { latestLog, lastPeerVersion } = getContext();
    return stream?.missingCount ?? countBeyond(latestLog.version(), lastPeerVersion);
  }

  #describeUnconfirmed(): string {
    const { id, stream } = this.#node;
    const count = this.#countUnconfirmed();
    return `No peer has confirmed ${count} ${count === 1 ? 'write' : 'writes'} that ${id} has${stream ? ', and neither has JetStream' : ''}`;
  }
}
