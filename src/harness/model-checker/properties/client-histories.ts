import type { Body } from '../../../node/wire/message.ts';
import type { Finding } from '../../checkers/finding.ts';
import type { HistoryEvent } from '../../history/history.ts';
import { checkClientHistory, summarizeFinding } from '../../player/ending.ts';
import { Worker } from '../../runner/worker.ts';
import type { Operation, Workload } from '../../workloads/workload.ts';
import type { TransitionFunction } from '../model/transition-function.ts';
import type { NodeTransition } from '../model/node-transition.ts';
import { PairCache, StringInterner } from '../search/interning.ts';
import type { ClientModel } from '../search/state-search.ts';

/** The completion of an operation. */
type Completion = Pick<HistoryEvent, 'type' | 'value' | 'error'>;

/** The status of one operation in a history, or `null` if it hasn't been invoked. */
type OperationStatus = null | {
  /**
   * The operations that had completed when this one was invoked. Checkers need only this order, not
   * timestamps.
   */
  after: readonly number[];
  /**
   * While the operation is in progress: the target node, the replies so far, and whether a reply is
   * pending.
   */
  node?: number | undefined;
  replies?: readonly Body[];
  waits?: boolean;
  /** Whether the target node was killed while a reply was pending, so that it may never reply. */
  isCutOff?: boolean;
  end?: Completion;
};

const parseClientIndex = (client: string) => Number(client.slice(1)) - 1;

/**
 * Models the clients and interns their histories. ID 0 is the empty history. Clients perform each
 * operation once, in any order and on any node.
 */
export class ClientHistories implements ClientModel {
  readonly #transitions: TransitionFunction;
  readonly #workload: Workload;
  /** All client operations. The final reads come last. */
  readonly operations: readonly Operation[];
  readonly #firstFinalIndex: number;
  readonly #texts = new StringInterner();
  readonly #histories: (readonly OperationStatus[])[] = [];
  /**
   * Cache of the enabled requests by history and node. `#nextHistory` caches the next history by
   * history and transition.
   */
  readonly #requestCache: (readonly number[])[][] = [];
  readonly #nextHistory = new PairCache();
  readonly #awaitedNodes: (readonly number[])[] = [];
  readonly #violations: (string | null)[] = [];

  constructor(
    behavior: TransitionFunction,
    workload: Workload,
    operations: readonly Operation[],
    finalReads: readonly Operation[] = [],
  ) {
    this.#transitions = behavior;
    this.#workload = workload;
    this.#firstFinalIndex = operations.length;
    this.operations = [...operations, ...finalReads];
    this.#intern(this.operations.map(() => null));
  }

  get count(): number {
    return this.#histories.length;
  }

  getEnabledRequests(history: number, node: number): readonly number[] {
    const byNode = (this.#requestCache[history] ??= []);
    return (byNode[node] ??= this.#findEnabledRequests(this.#histories[history]!, node));
  }

  getNextHistory(history: number, event: number, transition: NodeTransition): number {
    const kind = this.#transitions.getEventKind(event);
    if (kind === 'kill')
      return this.#markNodeKilled(history, this.#transitions.getTargetNode(event));
    if (kind !== 'client request' && transition.clientReplies.length === 0) return history;
    return (
      this.#nextHistory.get(history, transition.id) ??
      this.#nextHistory.add(history, transition.id, this.#record(history, event, transition))
    );
  }

  /** Returns the history after the request that `event` delivers, if any, and the node's replies. */
  #record(history: number, event: number, { clientReplies }: NodeTransition): number {
    const transitions = this.#transitions;
    let after = history;
    if (transitions.getEventKind(event) === 'client request') {
      const client = parseClientIndex(transitions.getMessage(event).src);
      after = this.recordRequest(after, client, transitions.getTargetNode(event));
    }
    for (const { dest, body } of clientReplies)
      after = this.recordReply(after, parseClientIndex(dest), body);
    return after;
  }

  describe(history: number): unknown {
    return this.#histories[history]!.map((status) =>
      status?.node === undefined ? status : { ...status, node: `n${status.node}` },
    );
  }

  /**
   * Returns the event for an operation's next request, given the replies so far. The list is empty
   * if the operation needs no more requests.
   */
  getRequestEvents(index: number, node: number, replies: readonly Body[] = []): number[] {
    const { request } = this.#perform(index, replies);
    if (!request) return [];
    const body = { ...request, msg_id: replies.length + 1 };
    return [this.#transitions.internEvent(node, { src: `c${index + 1}`, dest: `n${node}`, body })];
  }

  /** Returns the history after a client sends the first or a later request of an operation. */
  recordRequest(history: number, index: number, node: number): number {
    const statuses = this.#histories[history]!;
    const after = statuses.flatMap((status, other) => (status?.end ? other : []));
    const status = statuses[index] ?? { after, node, replies: [] };
    return this.#intern(statuses.with(index, { ...status, waits: true }));
  }

  /**
   * Returns the history after a client receives a reply. The history is unchanged if no request is
   * pending.
   */
  recordReply(history: number, index: number, reply: Body): number {
    const statuses = this.#histories[history]!;
    const status = statuses[index];
    if (!status?.waits) return history;
    const { after, node } = status;
    const replies = [...(status.replies ?? []), reply];
    const { end } = this.#perform(index, replies);
    return this.#intern(statuses.with(index, end ? { after, end } : { after, node, replies }));
  }

  /** Returns the nodes that owe a client a reply. */
  getAwaitedNodes(history: number): readonly number[] {
    return (this.#awaitedNodes[history] ??= this.#histories[history]!.flatMap((status) =>
      status?.waits && !status.isCutOff && status.node !== undefined ? status.node : [],
    ));
  }

  #markNodeKilled(history: number, node: number): number {
    const statuses = this.#histories[history]!;
    if (!statuses.some((status) => status?.waits && status.node === node)) return history;
    return this.#intern(
      statuses.map((status) =>
        status?.waits && status.node === node ? { ...status, isCutOff: true } : status,
      ),
    );
  }

  /** Runs the workload's checker on a history and returns its findings. */
  check(history: number): Finding[] {
    return checkClientHistory(this.#workload, this.#toEvents(this.#histories[history]!));
  }

  /**
   * Returns a short description of the first finding, or `undefined` if the history is valid. The
   * result is cached.
   */
  findViolation(history: number): string | undefined {
    if (this.#violations[history] === undefined) {
      const [finding] = this.check(history);
      this.#violations[history] = finding ? summarizeFinding(finding) : null;
    }
    return this.#violations[history] ?? undefined;
  }

  #findEnabledRequests(statuses: readonly OperationStatus[], node: number): number[] {
    const texts = this.operations.map((operation, index) =>
      statuses[index] ? '' : JSON.stringify(operation),
    );
    return statuses.slice(0, this.#firstFinalIndex).flatMap((status, index) => {
      // Identical operations are interchangeable, so only the first is tried.
      const isNext = status
        ? status.node === node && !status.waits
        : texts.indexOf(texts[index]!) === index;
      return isNext ? this.getRequestEvents(index, node, status?.replies) : [];
    });
  }

  #intern(statuses: readonly OperationStatus[]): number {
    const number = this.#texts.intern(JSON.stringify(statuses));
    this.#histories[number] ??= statuses;
    return number;
  }

  /** Replays an operation with the given replies. Returns its completion or its next request. */
  #perform(index: number, replies: readonly Body[]): { end?: Completion; request?: Body } {
    const remainingReplies = [...replies];
    const result: { end?: Completion; request?: Body } = {};
    const worker = new Worker({
      process: 0,
      node: 'n0',
      workload: this.#workload,
      replyTimeoutMs: Infinity,
      record: ({ type, value, error }) => {
        if (type !== 'invoke') result.end = { type, value, ...(error !== undefined && { error }) };
      },
      createClient: () => ({
        request: (_node, body, _replyTimeoutMs, settle) => {
          const reply = remainingReplies.shift();
          if (reply) settle(reply);
          else result.request = body;
        },
        disconnect: () => {},
      }),
      nextProcess: (process) => process + 1,
    });
    worker.perform(this.operations[index]!, false, () => {});
    return result;
  }

  /**
   * Converts a history to a sequence of events in which each operation is invoked after exactly the
   * operations in its `after` list have completed.
   */
  #toEvents(statuses: readonly OperationStatus[]): HistoryEvent[] {
    const events = statuses.flatMap((status, process) => {
      if (!status) return [];
      const { f, value } = this.operations[process]!;
      const laterInvokeTimes = statuses.flatMap((other) =>
        other?.after.includes(process) ? other.after.length : [],
      );
      const final = process >= this.#firstFinalIndex && { 'final?': true as const };
      const invocation = {
        time: status.after.length,
        process,
        f,
        type: 'invoke',
        value,
        ...final,
      } as const;
      return status.end
        ? [invocation, { ...invocation, ...status.end, time: Math.min(...laterInvokeTimes) - 0.5 }]
        : invocation;
    });
    return events
      .toSorted((a, b) => a.time - b.time)
      .map((event, index) => ({ ...event, index, time: index }));
  }
}
