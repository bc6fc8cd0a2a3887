import { type Evidence, getFindingValidity, type Rules } from '../../checkers/finding.ts';
import { hasType } from '../../checkers/finding-types.ts';
import type { HistoryEvent } from '../../history/history.ts';
import type { JournalLine, Transcript } from '../../results/read-journal.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { createClientNodeLookup, resolveTestWorkload } from '../../runner/test-options.ts';
import { getReplyTimeoutMs } from '../../runner/worker.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import { chooseRule } from './choose-rule.ts';
import { ExchangeCollector } from './exchanges.ts';
import type { ClientOperation, ExcerptRule } from './rule.ts';

interface ExcerptRecording {
  /** The run's transcript. Read its events and then its messages, once each. */
  transcript: Transcript;
  /** The evidence that the excerpt is about. */
  evidence: Evidence;
  getLines(recording?: RecordedRun): string[];
}

/**
 * Records the messages around the first failing finding that has a rule, or else around a value that
 * some nodes lack. It observes the reading that the report does anyway, because parsing a journal
 * again would cost far more than the excerpt. Only a rule that needs the recording reads it again.
 */
export function recordExcerpt(run: SavedRunRecord, rules: Rules): ExcerptRecording | undefined {
  let hasFailed = false;
  /** Evidence and messages are user data, and an error must not cost the rest of the summary. */
  const attempt = <T>(action: () => T): T | undefined => {
    try {
      return hasFailed ? undefined : action();
    } catch {
      hasFailed = true;
      return undefined;
    }
  };
  function* observe<T>(items: Iterable<T>, add: (item: T) => void): Generator<T> {
    for (const item of items) {
      attempt(() => add(item));
      yield item;
    }
  }
  const { findings } = run.results;
  const failures = findings.filter((finding) => getFindingValidity(finding, rules) === false);
  for (const finding of [...failures, ...findings.filter((other) => hasType(other, 'hidden'))]) {
    const rule = attempt(() => chooseRule(finding, run));
    if (!rule) continue;
    let collector: ExchangeCollector | undefined;
    const collect = (line: JournalLine, recording?: RecordedRun) =>
      (collector ??= new ExchangeCollector(rule.select(recording))).add(line);
    return {
      transcript: {
        events: () => observe(run.events(), createOperationFeed(rule, run)),
        messages: () => (rule.needsRecording ? run.messages() : observe(run.messages(), collect)),
      },
      evidence: finding.evidence[0] ?? {},
      getLines: (recording) =>
        attempt(() => {
          if (rule.needsRecording) for (const line of run.messages()) collect(line, recording);
          const timeoutMs = getReplyTimeoutMs(
            resolveTestWorkload(run.options),
            run.options.latency,
          );
          return collector?.format(run.loadBeganAt, timeoutMs);
        }) ?? [],
    };
  }
  return undefined;
}

/** Returns a function that passes each history event to a rule, together with its operation. */
function createOperationFeed(rule: ExcerptRule, { options, loadBeganAt }: SavedRunRecord) {
  const { replies } = resolveTestWorkload(options);
  const { nameOf } = createClientNodeLookup(options);
  const pending = new Map<number, ClientOperation>();
  let simultaneous: ClientOperation[] = [];
  return (event: HistoryEvent): void => {
    const { type, process, f } = event;
    if (process === 'nemesis') return;
    const time = loadBeganAt + event.time;
    if (type !== 'invoke') {
      const operation = pending.get(process)!;
      pending.delete(process);
      operation.endedAt = time;
      return rule.observe(operation, event);
    }
    if (simultaneous[0]?.invokedAt !== time) simultaneous = [];
    const node = nameOf(process);
    const requestType = Object.hasOwn(replies, f) ? f : undefined;
    const similar = simultaneous.findLast(
      (other) => other.node === node && other.requestType === requestType,
    );
    const operation = {
      node,
      requestType,
      rank: (similar?.rank ?? -1) + 1,
      invokedAt: time,
      endedAt: Infinity,
    };
    simultaneous.push(operation);
    pending.set(process, operation);
    rule.observe(operation, event);
  };
}
