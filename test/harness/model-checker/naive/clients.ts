import type { Body } from '../../../../src/node/wire/message.ts';
import type { HistoryEvent } from '../../../../src/harness/history/history.ts';
import { checkClientHistory, summarizeFinding } from '../../../../src/harness/scenario/findings.ts';
import { Worker } from '../../../../src/harness/runner/worker.ts';
import type { Operation, Workload } from '../../../../src/harness/workloads/workload.ts';

/** The state of one client operation. */
export interface NaiveClientOperation {
  node: number;
  /** The operations that had completed when this operation started. */
  after: number[];
  replies: Body[];
  waits: boolean;
  isCutOff?: boolean;
  end?: Partial<HistoryEvent>;
}

/** Clients that perform each operation once. The final reads run last. */
export class NaiveClients {
  readonly #workload: Workload;
  readonly #operations: readonly Operation[];
  readonly #finalFrom: number;

  constructor(
    workload: Workload,
    operations: readonly Operation[],
    finalReads: readonly Operation[],
  ) {
    this.#workload = workload;
    this.#operations = [...operations, ...finalReads];
    this.#finalFrom = operations.length;
  }

  /** Replays `replies` and returns the client's next request or the operation's completion. */
  perform(index: number, replies: readonly Body[]) {
    const remaining = [...replies];
    const done: { end?: Partial<HistoryEvent>; request?: Body } = {};
    const worker = new Worker({
      process: 0,
      node: 'n0',
      workload: this.#workload,
      replyTimeoutMs: Infinity,
      record: ({ type, value, error }) => {
        if (type !== 'invoke') done.end = { type, value, ...(error !== undefined && { error }) };
      },
      createClient: () => ({
        request: (_node, body, _replyTimeoutMs, settle) => {
          const reply = remaining.shift();
          if (reply) settle(reply);
          else done.request = body;
        },
        disconnect: () => {},
      }),
      nextProcess: (process) => process + 1,
    });
    worker.perform(this.#operations[index]!, false, () => {});
    return done;
  }

  checkHistory(operations: readonly (NaiveClientOperation | null)[]): string | undefined {
    const [finding] = checkClientHistory(this.#workload, this.#buildHistory(operations));
    return finding && summarizeFinding(finding);
  }

  /** Builds a history that preserves which operations completed before each invocation. */
  #buildHistory(operations: readonly (NaiveClientOperation | null)[]): HistoryEvent[] {
    const remaining = new Set(operations.flatMap((operation, index) => (operation ? index : [])));
    const started = new Set<number>();
    const completed = new Set<number>();
    const events: Partial<HistoryEvent>[] = [];
    const add = (index: number, event: Partial<HistoryEvent>) => {
      const { f } = this.#operations[index]!;
      const final = index >= this.#finalFrom && { 'final?': true as const };
      events.push({ process: index, f, ...event, ...final });
    };
    while (remaining.size > 0) {
      // Invoke every operation whose predecessors have all completed.
      for (const index of remaining) {
        const { after } = operations[index]!;
        if (started.has(index) || !after.every((other) => completed.has(other))) continue;
        started.add(index);
        add(index, { type: 'invoke', value: this.#operations[index]!.value });
      }
      const next = [...started].find(
        (index) =>
          !completed.has(index) &&
          operations[index]!.end &&
          [...remaining].every(
            (other) => started.has(other) || operations[other]!.after.includes(index),
          ),
      );
      if (next === undefined) break;
      completed.add(next);
      remaining.delete(next);
      add(next, operations[next]!.end!);
    }
    return events.map((event, index) => ({ ...event, index, time: index }) as HistoryEvent);
  }
}
