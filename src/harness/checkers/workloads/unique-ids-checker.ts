import { getOrAdd } from '../../utils/get-or-add.ts';
import { toCanonicalJson } from '../../../node/wire/json/canonical-json.ts';
import { ExactNumber } from '../../../node/wire/json/exact-json.ts';
import { Suspicion, markUnknownForMaelstrom } from '../finding.ts';
import type { HistoryOperation } from '../../history/operation-tracker.ts';
import type { Checker, CheckResult } from '../checker.ts';
import type { TimelineBar, TimelineDiagramData } from '../anomaly-diagram.ts';
import { formatAll } from '../../utils/format.ts';

/** Maximum number of duplicate IDs listed in the statistics. */
const MAX_LISTED = 48;
/** Maximum number of operations in the diagram of a duplicate ID. */
const MAX_DIAGRAM_OPERATIONS = 8;

/** An operation that returned an ID. */
type IdOperation = Pick<TimelineBar, 'process' | 'event' | 'calledAt'> & { returnedAt: number };

/** Checks that no two `generate` operations return the same ID. */
export class UniqueIdsChecker implements Checker {
  /** The operations that returned each ID, keyed by the ID's canonical JSON. */
  readonly #operationsById = new Map<string, { id: unknown; occurrences: IdOperation[] }>();
  readonly #idTypes = new Set<string>();
  #attempted = 0;
  #acknowledged = 0;

  begin(): void {
    this.#attempted++;
  }

  end({ process, outcome, invoked, completion }: HistoryOperation): void {
    if (outcome !== 'ok' || !completion) return;
    this.#acknowledged++;
    const { index: event, time: returnedAt, value: id } = completion;
    const operation = { process, event, calledAt: invoked.time, returnedAt };
    if (id !== null) this.#idTypes.add(getIdType(id)); // Clojure can compare nil with any type.
    const key = toCanonicalJson(id);
    getOrAdd(this.#operationsById, key, () => ({ id, occurrences: [] })).occurrences.push(
      operation,
    );
  }

  conclude(): CheckResult {
    const repeated = [...this.#operationsById].filter(
      ([, { occurrences }]) => occurrences.length > 1,
    );
    const byFrequency = repeated.toSorted(
      ([, a], [, b]) => b.occurrences.length - a.occurrences.length,
    );
    const duplicated = new Suspicion('duplicated', 'The same ID was generated more than once.');
    const isRounded = repeated.length > 0 && repeated.every(([, { id }]) => isRoundedToDouble(id));
    if (isRounded) {
      duplicated.problem =
        'The same ID was generated more than once. All duplicates look rounded to a double, which cannot distinguish integers above 2^53. Send IDs as strings.';
    }
    for (const [key, { id, occurrences }] of byFrequency) {
      duplicated.add(
        () => ({
          value: id,
          times: occurrences.length,
          process: occurrences.map(({ process }) => process),
          picture: buildDuplicateTimeline(key, occurrences),
        }),
        `${occurrences.length} requests returned the same ID: ${key}${isRounded ? '. The ID looks rounded to a double, so send IDs as strings' : ''}`,
      );
    }
    const isSortable = this.#idTypes.size <= 1 && !this.#idTypes.has('object');
    return {
      findings: isSortable
        ? [duplicated]
        : markUnknownForMaelstrom(
            [duplicated],
            'its checker cannot sort IDs that are objects or have mixed types.',
          ),
      success: `${formatAll(this.#acknowledged, 'ID')} ${this.#acknowledged === 1 ? 'was' : 'were'} unique`,
      figures: {
        'attempted-count': this.#attempted,
        'acknowledged-count': this.#acknowledged,
        'duplicated-count': repeated.length,
        duplicated: Object.fromEntries(
          byFrequency
            .slice(0, MAX_LISTED)
            .map(([key, { occurrences }]) => [key, occurrences.length]),
        ),
      },
      summary: [['ids', `${this.#acknowledged} generated`]],
    };
  }
}

/** Builds a timeline of the operations that returned the same ID. */
function buildDuplicateTimeline(
  id: string,
  occurrences: readonly IdOperation[],
): TimelineDiagramData {
  const operations = occurrences.slice(0, MAX_DIAGRAM_OPERATIONS).map((operation): TimelineBar => ({
    ...operation,
    text: `generate → ${id}`,
    role: 'misfit',
    decides: true,
  }));
  return { kind: 'timeline', operations, earlier: 0, states: [] };
}

/**
 * Returns whether an ID looks like a large integer that was rounded to a double, which can make
 * distinct IDs collide.
 */
function isRoundedToDouble(id: unknown): boolean {
  if (!(id instanceof ExactNumber) || id.text.includes('.')) return false;
  const rounded = Number(id);
  return String(BigInt(rounded)) === id.text || String(rounded) === id.text;
}

/** Returns the JSON type of an ID. Maelstrom can compare only IDs of the same type. */
function getIdType(id: unknown): string {
  if (id instanceof ExactNumber) return 'number';
  return Array.isArray(id) ? 'array' : typeof id;
}
