import { isSameJson } from '../../../node/wire/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import type { Evidence, Finding } from '../../checkers/finding.ts';
import { isClient } from '../../cluster/network/network.ts';
import type { HistoryEvent } from '../../history/history.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { getNodeForProcess, resolveTestWorkload } from '../../runner/test-options.ts';
import { getEvidenceEvents } from '../diagnosis/evidence-events.ts';
import { select } from './exchanges.ts';
import { type ClientOperation, type ExcerptRule, selectOperation } from './rule.ts';
import { createSumRule } from './sum-rule.ts';

/** Returns the rule that chooses the messages for a finding, or `undefined` if none applies. */
export function chooseRule(
  { type, evidence: [evidence = {}] }: Finding,
  { options, results }: SavedRunRecord,
): ExcerptRule | undefined {
  const { adding, departures } = resolveTestWorkload(options);
  if (evidence.picture?.kind === 'sums') return createSumRule(evidence.event);
  if ((type === 'lost' || type === 'hidden') && adding && 'value' in evidence) {
    const [reader] = [evidence.process ?? []].flat().map((id) => getNodeForProcess(id, options));
    return createMissingValueRule(evidence.value, adding, reader);
  }
  if (type === 'silent' || type === 'unserved')
    return createFailureRule(({ error }) => error === 'net-timeout');
  if (type === 'unavailable' || type === 'no success') {
    const isAffected = (f: string) =>
      type === 'unavailable' || !results.stats['by-f'][f]?.['valid?'];
    return createFailureRule(({ f }) => isAffected(f) && !departures?.has(f));
  }
  return createEvidenceRule(evidence);
}

/**
 * Chooses the reader's last read, the add of the value, the messages that carry it, and the next
 * messages between the reader and the nodes that have it.
 */
function createMissingValueRule(
  value: unknown,
  adding: ReadonlySet<string>,
  reader: EndpointId | undefined,
): ExcerptRule {
  let add: ClientOperation | undefined;
  let read: ClientOperation | undefined;
  const hasValue = (data: unknown): boolean =>
    typeof data === 'object' && data !== null
      ? (typeof value === 'object' && isSameJson(data, value)) || Object.values(data).some(hasValue)
      : data === value;
  return {
    observe(operation, event) {
      if (adding.has(event.f)) add ??= isSameJson(event.value, value) ? operation : undefined;
      else if (event.type === 'ok' && (reader ?? operation.node) === operation.node)
        read = operation;
    },
    select() {
      if (!add || !read) return [];
      const [origin, target] = [add.node, read.node];
      const [addRequest, addTraffic] = selectOperation(add, 4);
      const carriers = select('first', 5, ({ src, body }) => {
        if (addRequest.exchanges.length === 0 || isClient(src)) return false;
        return Object.keys(body).some((name) => name !== 'msg_id' && hasValue(body[name]));
      });
      const isHolder = (id: EndpointId) =>
        id === origin
          ? addRequest.exchanges.length > 0
          : carriers.exchanges.some(
              ({ message, deliveries }) => message.dest === id && deliveries > 0,
            );
      const link = select('first', 4, ({ src, dest }) =>
        dest === target ? isHolder(src) : src === target && isHolder(dest),
      );
      const lastHop = select(
        'first',
        1,
        (message) => message.dest === target && carriers.matches(message),
      );
      return [...selectOperation(read, 0), addRequest, lastHop, carriers, link, addTraffic];
    },
  };
}

/** Chooses the first matching operation that didn't succeed, and its node's traffic. */
function createFailureRule(matches: (event: HistoryEvent) => boolean): ExcerptRule {
  let failed: ClientOperation | undefined;
  return {
    observe(operation, event) {
      if (event.type !== 'invoke' && event.type !== 'ok' && matches(event)) failed ??= operation;
    },
    select: () => (failed ? selectOperation(failed, 6) : []),
  };
}

/** Chooses the operations that the checker names, and their nodes' traffic. */
function createEvidenceRule(evidence: Evidence): ExcerptRule | undefined {
  const { event, picture, log, offset } = evidence;
  const named = getEvidenceEvents(evidence).toSorted(
    (a, b) => Number(b.isWrong) - Number(a.isWrong),
  );
  const indices = [...(event === undefined ? [] : [event]), ...named.map((item) => item.event)];
  if (indices.length === 0) return undefined;
  const found = new Map<number, ClientOperation>();
  return {
    observe(operation, { index }) {
      if (indices.includes(index)) found.set(index, operation);
    },
    select() {
      const operations = [...new Set(indices.flatMap((index) => found.get(index) ?? []))].slice(
        0,
        4,
      );
      const pairs = operations.map((each) => selectOperation(each, operations.length > 2 ? 3 : 4));
      // The checker names no poll for a Kafka message that no poll returned.
      const lacksPoll =
        picture?.kind === 'log' && picture.rows.some((row) => row.isWrong && row.polled === 0);
      const poll = select(
        'first',
        lacksPoll ? 1 : 0,
        ({ time, body }) =>
          body.type === 'poll' &&
          time >= (operations[0]?.endedAt ?? 0) &&
          Object(body.offsets)[String(log)] <= Number(offset),
      );
      return [...pairs.map(([request]) => request), poll, ...pairs.map(([, traffic]) => traffic)];
    },
  };
}
