import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import type { HistoryEvent } from '../../../../src/harness/history/history.ts';
import { getVerdictsByFinding, checkWorkloadHistory } from '../../../support/histories/recorded.ts';
import {
  buildSequentialHistory,
  type Step,
} from '../../../support/histories/sequential-history.ts';
import { findKafkaAnomaliesNaively } from './reference-checker.ts';
import { runs } from '../../../support/runs.ts';

const RUNS = runs(600);
const KEYS = ['7', '8'];
const PROCESSES = 3;

type LogRecord = [offset: number, message: number];

const actions = fc.record({
  f: fc.constantFrom('send', 'send', 'poll', 'poll', 'assign'),
  process: fc.nat(PROCESSES - 1),
  key: fc.constantFrom(...KEYS),
  /**
   * For a send, the completion type. If it is `info`, `isDone` decides whether the send took
   * effect.
   */
  end: fc.constantFrom('ok', 'ok', 'ok', 'fail', 'info'),
  isDone: fc.boolean(),
  /** For a poll, the maximum number of messages per key. */
  most: fc.integer({ min: 1, max: 4 }),
});
type Action = typeof actions extends fc.Arbitrary<infer T> ? T : never;

/** Returns a history of correct logs. At the end, every process polls all messages. */
function runLogs(generatedActions: readonly Action[]): HistoryEvent[] {
  const history: HistoryEvent[] = [];
  const logs = new Map<string, number[]>(KEYS.map((key) => [key, []]));
  const positions = Array.from({ length: PROCESSES }, () => new Map(KEYS.map((key) => [key, 0])));
  // After an indeterminate operation, a worker continues with a new process number.
  const processIds = positions.map((_, process) => process);
  let lastMessage = 0;
  const record = (worker: number, f: string, request: unknown, type: string, outcome: unknown) => {
    const common = { process: processIds[worker] as number, f };
    const index = history.length;
    history.push({ ...common, index, time: index * 1e6, type: 'invoke', value: request });
    const end = { type: type as 'ok', value: outcome };
    history.push({ ...common, index: index + 1, time: (index + 1) * 1e6, ...end });
    if (type === 'info') processIds[worker] = (processIds[worker] as number) + PROCESSES;
  };
  const poll = (worker: number, most: number) => {
    const returned: Record<string, LogRecord[]> = {};
    for (const [key, from] of positions[worker] as Map<string, number>) {
      const messages = (logs.get(key) as number[]).slice(from, from + most);
      if (messages.length === 0) continue;
      returned[key] = messages.map((message, place) => [3 * (from + place), message]);
      positions[worker]?.set(key, from + messages.length);
    }
    record(worker, 'poll', [['poll']], 'ok', [['poll', returned]]);
  };
  for (const { f, process, key, end, isDone, most } of generatedActions) {
    if (f === 'poll') poll(process, most);
    if (f === 'assign') {
      positions[process] = new Map([[key, positions[process]?.get(key) ?? 0]]);
      record(process, 'assign', [key], 'ok', [key]);
    }
    if (f !== 'send') continue;
    const message = ++lastMessage;
    const log = logs.get(key) as number[];
    if (end === 'ok' || (end === 'info' && isDone)) log.push(message);
    const request = [['send', key, message]];
    const acknowledgment = [['send', key, [3 * (log.length - 1), message]]];
    record(process, 'send', request, end, end === 'ok' ? acknowledgment : request);
  }
  for (const worker of positions.keys()) {
    positions[worker] = new Map(KEYS.map((key) => [key, 0]));
    // Assigning one key at a time resets the positions of the other keys.
    for (const key of KEYS) record(worker, 'assign', [key], 'ok', [key]);
    record(worker, 'assign', KEYS, 'ok', KEYS);
    const isEverythingSeen = () =>
      KEYS.every((key) => positions[worker]?.get(key) === logs.get(key)?.length);
    while (!isEverythingSeen()) poll(worker, 4);
  }
  return history;
}

const mutations = fc.record({
  at: fc.nat(),
  place: fc.nat(5),
  kind: fc.constantFrom('drop', 'swap', 'repeat', 'offset', 'message', 'clear'),
});
type Mutation = typeof mutations extends fc.Arbitrary<infer T> ? T : never;

/** Changes the result of one poll or send. */
function mutate(history: readonly HistoryEvent[], { at, place, kind }: Mutation): HistoryEvent[] {
  const completions = history.filter(
    ({ f, type, value }) => type === 'ok' && f !== 'assign' && JSON.stringify(value).includes('[['),
  );
  const changed = completions[at % Math.max(1, completions.length)];
  if (!changed) return [...history];
  const value = structuredClone(changed.value) as any;
  if (changed.f === 'send') {
    if (kind === 'offset') value[0][2][0] = 3 * place;
  } else {
    const lists = Object.values<LogRecord[]>(value[0][1] ?? {});
    const list = lists[place % Math.max(1, lists.length)];
    if (list?.length) mutateRecords(list, place % list.length, kind);
  }
  return history.map((event) => (event === changed ? { ...event, value } : event));
}

function mutateRecords(list: LogRecord[], place: number, kind: Mutation['kind']): void {
  const chosen = list[place] as LogRecord;
  if (kind === 'drop') list.splice(place, 1);
  if (kind === 'swap') list.push(...list.splice(place, 1));
  if (kind === 'repeat') list.splice(place, 0, [...chosen]);
  if (kind === 'offset') chosen[0] += 3;
  if (kind === 'message') chosen[1] += 1;
  if (kind === 'clear') list.length = 0;
}

function getAnomalyTypes(history: readonly HistoryEvent[]): string[] {
  const types = Object.keys(getVerdictsByFinding(checkWorkloadHistory('kafka', history)));
  // In a short history, every send can fail by chance.
  return types.filter((type) => type !== 'no success' && type !== 'undecided');
}

const histories = fc.array(actions, { minLength: 4, maxLength: 24 }).map(runLogs);

describe('Kafka checker compared with a reference implementation', () => {
  it('finds no anomalies in correct logs', () => {
    fc.assert(
      fc.property(histories, (history) => {
        expect(getAnomalyTypes(history)).toEqual([]);
        expect(findKafkaAnomaliesNaively(history)).toEqual([]);
      }),
      { numRuns: RUNS / 4 },
    );
  });

  it.each([
    ['an empty list', { 7: [] }, true],
    ['no list', {}, false],
    ['an empty list for another key', { 8: [] }, false],
  ])('reports a nonmonotonic poll that follows a poll with %s', (_, returned, isAccepted) => {
    const history = buildSequentialHistory([
      ['send', [['send', '7', 1]], 'ok', [['send', '7', [0, 1]]]],
      ...[{ 7: [[0, 1]] }, returned, { 7: [[0, 1]] }].map((polled): Step => {
        return ['poll', [['poll']], 'ok', [['poll', polled]]];
      }),
    ]);
    const found = getVerdictsByFinding(checkWorkloadHistory('kafka', history));
    expect(found).toEqual({ 'nonmonotonic-poll': [isAccepted, false] });
  });

  it('finds the same anomalies in mutated histories', () => {
    const counts = new Map<string, number>();
    fc.assert(
      fc.property(
        histories,
        fc.array(mutations, { minLength: 1, maxLength: 3 }),
        (validHistory, changes) => {
          const history = changes.reduce<HistoryEvent[]>(mutate, validHistory);
          const types = getAnomalyTypes(history);
          for (const type of types) counts.set(type, (counts.get(type) ?? 0) + 1);
          expect(types.toSorted()).toEqual(findKafkaAnomaliesNaively(history));
        },
      ),
      { numRuns: RUNS },
    );
    const frequentTypes = [...counts].filter(([, count]) => count >= 3);
    expect(frequentTypes.length).toBeGreaterThanOrEqual(9);
  });
});
