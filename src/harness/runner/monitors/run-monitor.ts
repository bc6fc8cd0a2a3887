import type { EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import {
  type HarnessClock,
  type Nanoseconds,
  NANOSECONDS_PER_SECOND,
} from '../../cluster/time/clock.ts';
import type { Fault } from '../../faults/fault.ts';
import {
  type Journal,
  type Network,
  type NetworkMessage,
  isReply,
} from '../../cluster/network/network.ts';
import type { ProtocolWarningHandler } from '../../cluster/network/protocol-warnings.ts';
import {
  type Finding,
  createHintFinding,
  Suspicion,
  addExplanation,
} from '../../checkers/finding.ts';
import type { CheckerSummaryLine } from '../../checkers/checker.ts';
import { hasType } from '../../checkers/finding-types.ts';
import { findMessageLossCause } from '../../faults/message-loss.ts';
import {
  getTestNodeIds,
  getNodeForProcess,
  type TestOptions,
  resolveTestWorkload,
} from '../test-options.ts';
import { getReplyTimeoutMs } from '../worker.ts';
import { UnresponsiveNodeDetector } from './unresponsive-node-detector.ts';
import { LoopGuard } from './loop-guard.ts';
import { MessageGrowthDetector } from './message-growth-detector.ts';
import { isLasting, separates } from '../../faults/lasting-faults.ts';

interface MonitorContext {
  clock: HarnessClock;
  options: TestOptions;
  schedule: readonly Fault[];
  getCpuTimeMs: (node: EndpointId) => number | undefined;
  getUnreadInputMs: (node: EndpointId) => number;
}

/**
 * A node that leaves stdin unread for this long counts as blocked. The value is slightly below the
 * default client timeout.
 */
const BLOCKED_MS = 4000;

/**
 * The host counts as overloaded if the mean extra message delay reaches both this many milliseconds
 * and `OVERLOAD_LATENCY_FRACTION` of the configured latency.
 */
const OVERLOAD_DELAY_MS = 4;
const OVERLOAD_LATENCY_FRACTION = 0.04;

/**
 * Monitors a running test for problems that checkers can't see in the history, such as unresponsive
 * nodes, message loops, and blocked stdin. Each finding describes what happened and what to check.
 */
export class RunMonitor {
  readonly #context: MonitorContext;
  readonly #loops: LoopGuard;
  readonly #unresponsiveNodes: UnresponsiveNodeDetector;
  readonly #messageGrowth = new MessageGrowthDetector();
  #areAllNodesMonitored = true;
  #lateReply: string | undefined;

  constructor(context: MonitorContext) {
    const { clock, options, getCpuTimeMs } = context;
    this.#context = context;
    const getNode = (process: number) => getNodeForProcess(process, options);
    const replyTimeoutMs = getReplyTimeoutMs(resolveTestWorkload(options), options.latency);
    this.#loops = new LoopGuard(clock);
    this.#unresponsiveNodes = new UnresponsiveNodeDetector({
      clock,
      nodeIds: getTestNodeIds(options),
      getNode,
      replyTimeoutMs,
      getFaultImpact: this.#getFaultImpact,
      getCpuTimeMs,
      causeOfMessageLoss: (message, sentAt) =>
        findMessageLossCause(message, this.#toWorkloadSeconds(sentAt), context.schedule)?.text,
    });
  }

  get journals(): readonly Journal[] {
    return [this.#loops, this.#unresponsiveNodes, this.#messageGrowth];
  }

  /** @param stop Ends the test, and receives the reason. */
  installLoopGuard(network: Network, stop: (reason: string) => void): void {
    const { clock, options, schedule } = this.#context;
    const lasting = schedule.filter((fault) => isLasting(fault, options));
    let messageCount = 0;
    network.addFault('nodes', (message) => {
      // This bounds the memory and disk use of real processes. A simulation has `RunawayGuard`.
      if (++messageCount > options.maxMessages && this.#loops.isConfirmed) {
        stop(
          `Message limit exceeded: the nodes sent each other more than ${options.maxMessages} messages. Check for an infinite message loop. If the traffic is expected, raise --max-messages.`,
        );
      }
      // A correct node keeps resending a growing backlog to a peer that never acknowledges it.
      const isUnanswerable = lasting.some(
        (fault) =>
          separates(fault, message.src, message.dest) &&
          this.#toWorkloadSeconds(clock.now()) >= fault.from,
      );
      if (!isUnanswerable) this.#loops.observe(message);
    });
  }

  readonly recordWarning: ProtocolWarningHandler = (node, warning) => {
    if (hasType(warning, 'not heard')) {
      this.#areAllNodesMonitored = false;
      // The harness ignores this node's output, which already explains its silence.
      this.#unresponsiveNodes.forget(node);
    }
    if (hasType(warning, 'no question'))
      this.#unresponsiveNodes.recordInvalidReply(node, warning.problem);
  };

  /** Records a reply to a client that has already timed out and disconnected. */
  recordLateReply({ src, dest, body }: NetworkMessage): void {
    if (!isReply(body)) return;
    this.#lateReply ??= `${src} sent the reply ${quote(body)} to ${dest} after that client had disconnected. Clients disconnect after a timeout. Maelstrom ignores all later output from ${src} when this happens, so the test may fail there. Reply before the timeout, with an error if necessary`;
  }

  /** Whether a message loop is suspected or confirmed. */
  get hasLoop(): boolean {
    return this.#loops.hasLoop;
  }

  /**
   * Returns the findings of all monitors at the end of a test.
   *
   * @param nodesSentNothing Whether the test completed with acknowledged writes but no messages
   *   between nodes or to services.
   * @param hints Findings about service behavior that the nodes may not have expected.
   */
  collectFindings(nodesSentNothing: boolean, hints: readonly Finding[]): Finding[] {
    const { options } = this.#context;
    const { nodeCount } = options;
    const noReplication = new Suspicion(
      'apart',
      'The nodes sent no messages to each other or to a service. Check that nodes replicate their writes.',
      true,
      true, // The nodes may share state outside the network, such as in a file.
    );
    const loop = this.#loops.conclude();
    const { findings: timedOut, cycle } = this.#unresponsiveNodes.conclude(
      this.hasLoop ? { type: this.#loops.loopingType } : undefined,
    );
    if (cycle) {
      const [, ...more] = loop.evidence[0]?.why ?? [];
      loop.sentence = cycle;
      loop.evidence.splice(0, 1, { why: [cycle, ...more] });
    }
    const needsReplication =
      resolveTestWorkload(options).isShared && nodeCount > 1 && this.#areAllNodesMonitored;
    if (needsReplication && nodesSentNothing)
      noReplication.add({}, 'The nodes sent no messages to each other');
    const blocked = this.#findBlockedNodes(timedOut);
    return [...hints, loop, this.#messageGrowth.finding, ...timedOut, blocked, noReplication];
  }

  /** Finds nodes that stopped reading stdin, and adds that cause to the evidence about their missing replies. */
  #findBlockedNodes(timedOut: readonly Finding[]): Finding {
    const { options, getUnreadInputMs } = this.#context;
    const blocked = createHintFinding('blocked stdin', 'Nodes stopped reading stdin.');
    for (const node of getTestNodeIds(options)) {
      const unreadMs = getUnreadInputMs(node);
      if (unreadMs < BLOCKED_MS) continue;
      const explanation =
        `${node} did not read stdin for the last ${(unreadMs / 1000).toFixed(0)} s although messages were waiting. ` +
        'Check whether a handler blocks the loop that reads stdin. Move sleeps, retry loops, and waits for replies to a separate thread or task';
      addExplanation(blocked, explanation, { node });
      for (const evidence of timedOut.flatMap((finding) => finding.evidence)) {
        if (evidence.node === node) evidence.precededBy = [explanation];
      }
    }
    return blocked;
  }

  /** Returns summary rows about a late reply, an overloaded host, or a loop that isn't among the findings. */
  getWarningRows(network: Network, findings: readonly Finding[]): CheckerSummaryLine[] {
    const late: CheckerSummaryLine[] =
      this.#lateReply === undefined ? [] : [['late reply', this.#lateReply]];
    const hasUnlistedLoop =
      this.#loops.isNotable && !findings.some((finding) => hasType(finding, 'loop'));
    const why = hasUnlistedLoop ? this.#loops.conclude().evidence[0]?.why : undefined;
    const loops: CheckerSummaryLine[] = why ? [['loop', why.join('\n')]] : [];
    return [...late, ...loops, ...this.#getOverloadWarnings(network)];
  }

  #getOverloadWarnings({ lateness: { count, sumMs } }: Network): CheckerSummaryLine[] {
    const { latency } = this.#context.options;
    const lateMs = sumMs / Math.max(1, count);
    if (lateMs < OVERLOAD_DELAY_MS || lateMs < OVERLOAD_LATENCY_FRACTION * latency) return [];
    const latencyText = `Mean message latency was ${Math.round(latency + lateMs)} ms instead of the configured ${latency} ms`;
    return [['host', `${latencyText}. Check whether this computer is overloaded.`]];
  }

  #toWorkloadSeconds(time: Nanoseconds): number {
    return (time - this.#unresponsiveNodes.loadBeganAt) / NANOSECONDS_PER_SECOND;
  }

  readonly #getFaultImpact = (
    node: EndpointId,
    since: Nanoseconds,
  ): 'own' | 'others' | undefined => {
    const { clock, schedule } = this.#context;
    const [from, to] = [this.#toWorkloadSeconds(since), this.#toWorkloadSeconds(clock.now())];
    const activeFaults = schedule.filter((fault) => fault.from <= to && fault.to >= from);
    const isStopped = activeFaults.some(
      (fault) => (fault.kind === 'pause' || fault.kind === 'kill') && fault.nodes.includes(node),
    );
    if (isStopped) return 'own';
    return activeFaults.length > 0 ? 'others' : undefined;
  };
}
