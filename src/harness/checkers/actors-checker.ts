import { jsonKey } from '../../node/wire/canonical-json.ts';
import { stringifyExact } from '../../node/wire/exact-json.ts';
import { formatCountedNoun } from '../utils/format.ts';
import { Suspicion } from './finding.ts';
import type { HistoryOperation } from '../history/operation-tracker.ts';
import type { Checker, CheckResult, CheckerSummaryLine } from './checker.ts';

/**
 * An entry in an actor's journal: its time, the event's idempotency key, and the timers that fired.
 */
interface JournalEntry {
  at: number;
  key?: string;
  due?: { id: string; at: number }[];
}

/**
 * A node's reply to the `audit` request that a client sends for each actor at the end of a test.
 */
interface Audit {
  journal: readonly unknown[];
  view: object;
  /** The actor's state after replaying its journal. Nodes from the first release may omit it. */
  replayed?: object;
  overdueMs: number;
  /**
   * All states and timers of the machine (`places`) and those that the actor reached. Older
   * releases omit both.
   */
  places?: string[];
  reached?: string[];
}

/** How overdue a timer may be at the final audit before it is reported as lost. */
const MAX_OVERDUE_MS = 2000;

const REPLAY_ADVICE =
  'The machine depends on data that is not persisted, such as a module variable or random bytes that an ID library caches (replace a library such as nanoid with crypto.randomUUID())';

/**
 * Checks durable actors: every acknowledged event is applied exactly once, every timer fires once
 * and on time, and replaying an actor's journal reproduces its state.
 */
export class ActorsChecker implements Checker {
  /** The `send` operations, keyed by event number, which is also the idempotency key. */
  readonly #sent = new Map<string, HistoryOperation>();
  readonly #audits: HistoryOperation[] = [];
  readonly #findings = {
    lost: new Suspicion('lost', 'Acknowledged events were never applied.'),
    repeated: new Suspicion('repeated', 'Events were applied more than once.'),
    refused: new Suspicion('refused', 'Events were applied even though they were rejected.'),
    early: new Suspicion('early timer', 'Timers fired early.'),
    again: new Suspicion('repeated timer', 'Timers fired more than once.'),
    late: new Suspicion('lost timer', 'Overdue timers never fired.'),
    wrong: new Suspicion(
      'wrong state',
      `Replaying the events of an actor produced a different state. ${REPLAY_ADVICE}.`,
    ),
    unseen: new Suspicion(
      'nothing seen',
      'No actor could be checked by replaying its events in XState.',
      'unknown',
      'unknown',
    ),
  };
  #replayedCount = 0;
  readonly #statesAndTimers = new Set<string>();
  readonly #reached = new Set<string>();

  begin(operation: HistoryOperation): void {
    if (operation.f !== 'send') return;
    const [, number] = operation.asked as [string, number];
    this.#sent.set(String(number), operation);
  }

  end(operation: HistoryOperation): void {
    if (operation.f === 'audit') this.#audits.push(operation);
  }

  conclude(): CheckResult {
    /** How many times each event was applied, across all audited actors. */
    const applyCounts = new Map<string, number>();
    const auditedActors = new Set<unknown>();
    for (const { asked, outcome, completion, process } of this.#audits) {
      const [reason] = (completion?.error ?? []) as string[];
      if (outcome === 'ok' || reason === 'key-does-not-exist') auditedActors.add(asked);
      // Every actor is created with a journal. If it has none, the original actor was lost and
      // replaced.
      if (reason === 'precondition-failed') this.#findings.lost.add({ actor: asked, process });
      if (outcome === 'ok')
        this.#checkAudit(completion?.value as Audit, { actor: asked, process }, applyCounts);
    }
    if (this.#replayedCount === 0) this.#findings.unseen.add({});
    const sendErrors = [...this.#sent.values()].map(({ completion }) => completion?.error);
    const [, errorText] =
      (sendErrors.every(Boolean) ? (sendErrors[0] as string[]) : undefined) ?? [];
    if (errorText !== undefined)
      this.#findings.unseen.problem = `No event was applied: ${errorText}.`;
    for (const [key, { asked, outcome, completion, process }] of this.#sent) {
      const [actor] = asked as [string];
      const [, , type, taken] = (completion?.value ?? []) as [string, number, string, boolean];
      const times = applyCounts.get(key) ?? 0;
      const evidence = { actor, event: completion?.index ?? -1, type, process };
      if (times > 1) this.#findings.repeated.add({ ...evidence, times });
      if (outcome === 'ok' && taken && times === 0 && auditedActors.has(actor))
        this.#findings.lost.add(evidence);
      if (outcome === 'fail' && times > 0) this.#findings.refused.add(evidence);
    }
    const { size: sent } = this.#sent;
    const unreached = [...this.#statesAndTimers].filter(
      (stateOrTimer) => !this.#reached.has(stateOrTimer),
    );
    return {
      findings: Object.values(this.#findings),
      success: `${formatCountedNoun(auditedActors.size, 'actor')} lost no acknowledged events (${formatCountedNoun(sent, 'event')} sent)`,
      figures: {
        'sent-count': sent,
        'actor-count': auditedActors.size,
        'replayed-count': this.#replayedCount,
        'unreached-count': unreached.length,
      },
      summary: [
        [
          'actors',
          `${auditedActors.size} checked, ${this.#replayedCount} replayed, ${formatCountedNoun(sent, 'event')} sent`,
        ],
        ...(unreached.length > 0
          ? [['not reached', unreached.join(', ')] satisfies CheckerSummaryLine]
          : []),
      ],
    };
  }

  #checkAudit(
    { journal, view, replayed, overdueMs, places = [], reached = [] }: Audit,
    source: { actor: unknown; process: number },
    applyCounts: Map<string, number>,
  ): void {
    const [, ...entries] = journal as JournalEntry[];
    const timers = new Set<string>();
    for (const { at, key, due = [] } of entries) {
      if (key !== undefined) applyCounts.set(key, (applyCounts.get(key) ?? 0) + 1);
      for (const timer of due) {
        const name = jsonKey(timer) as string;
        if (timers.has(name)) this.#findings.again.add({ ...source, timer: timer.id });
        timers.add(name);
        if (at < timer.at)
          this.#findings.early.add({ ...source, timer: timer.id, ms: timer.at - at });
      }
    }
    if (overdueMs > MAX_OVERDUE_MS) this.#findings.late.add({ ...source, ms: overdueMs });
    for (const stateOrTimer of places) this.#statesAndTimers.add(stateOrTimer);
    for (const stateOrTimer of reached) this.#reached.add(stateOrTimer);
    if (!replayed) return;
    this.#replayedCount++;
    const difference = findFirstDifference(view, replayed);
    if (!difference) return;
    const { part, value, expected } = difference;
    this.#findings.wrong.add(
      { ...source, ...difference },
      `Actor ${String(source.actor)} has ${part} = ${stringifyExact(value ?? null)}, but replaying its events produces ${stringifyExact(expected ?? null)}. ${REPLAY_ADVICE}`,
    );
  }
}

interface Difference {
  part: string;
  value: unknown;
  expected: unknown;
}

/**
 * Returns the first path at which two JSON values differ, such as `context.total`, or `undefined`
 * if they are equal.
 */
function findFirstDifference(value: unknown, expected: unknown, part = ''): Difference | undefined {
  if (jsonKey(value) === jsonKey(expected)) return undefined;
  const [actualObject, expectedObject] = [value, expected].map((side) =>
    typeof side === 'object' && side !== null ? (side as Record<string, unknown>) : undefined,
  );
  for (const name in { ...actualObject, ...expectedObject }) {
    if (!actualObject || !expectedObject) break;
    const difference = findFirstDifference(
      actualObject[name],
      expectedObject[name],
      part === '' ? name : `${part}.${name}`,
    );
    if (difference) return difference;
  }
  return { part, value, expected };
}
