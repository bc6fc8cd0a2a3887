import { isDeepStrictEqual, types } from 'node:util';
import { uneval } from 'devalue';
import { type AnyActorLogic, type AnyStateMachine } from 'xstate';
import { isInternalEvent } from '../../node/statechart/events.ts';
import type { MachineModule } from '../api/machine-module.ts';
import { deserializeActorState, type Timer } from '../state/persisted-actor.ts';
import { ActorSystem } from '../system/actor-system.ts';
import { createInertHost } from '../system/effects/side-effects.ts';
import type { PersistedActorSnapshot } from '../state/system-actor.ts';
import {
  CHILD_ID_KEY,
  copyEvent,
  DELAYED_KEY,
  type ActorHistoryEvent,
} from '../system/history-events.ts';
import { copyMembers } from '../masking/copy-members.ts';
import { parseHistoryEvents } from './describe-history.ts';
import { isPromiseLogic } from '../../node/xstate/internals.ts';
import type { HistoryRecord } from '../history/history-store.ts';
import { createOriginalMasker } from '../masking/mask-originals.ts';
import { REDACTED } from '../masking/mask-text.ts';
import { isUrl } from '../masking/mask-url.ts';
import { type Invocation, listInvocations, REPLAY_SOURCE } from '../history/replay-promises.ts';
import { toDisplayJson } from '../values/display.ts';

/** A history record with its events and its state parsed. */
interface Entry extends Pick<HistoryRecord, 'from' | 'sent'> {
  time: number;
  events: ActorHistoryEvent[];
  snapshot: PersistedActorSnapshot;
  timers: readonly Timer[];
}

/**
 * Generates a `maelstate/testing` test that replays an actor's history. The test starts in the
 * oldest recorded state, sends the same events at the same times, and expects the same final state.
 * Promises are replaced with their recorded results.
 *
 * @param name the machine's name
 */
export function historyToTest(
  machine: AnyStateMachine,
  name: string,
  id: string,
  records: readonly HistoryRecord[],
  module: MachineModule | undefined,
): string {
  const entries = records.map((record): Entry => {
    const { snapshot, timers } = deserializeActorState(machine, record.actor.text);
    const events = parseHistoryEvents(machine, record);
    return { ...record, time: record.actor.changedAt ?? 0, events, snapshot, timers };
  });
  const applyMasks = createMaskApplier(machine, records, module?.redact ?? []);
  const statements = addWaits(entries, [
    ...generateEntrySteps(machine, id, entries, applyMasks),
    generateAssertions(id, entries.at(-1), applyMasks),
  ]);
  const invocations = listInvocations(entries);
  const settled = new Set(invocations.filter(({ result }) => result).map(({ src }) => src));
  const results = invocations.filter(({ src }) => settled.has(src)).map(toResultSource);
  const startedAt = records[0]?.actor.changedAt;
  const options =
    startedAt === undefined ? '' : `, { startTime: new Date('${new Date(startedAt).toJSON()}') }`;
  return [
    `import assert from 'node:assert/strict';`,
    `import { test } from 'node:test';`,
    `import { startActors } from 'maelstate/testing';`,
    `import { fromPromise } from 'xstate';`,
    `import machine from './${name}.ts'; // Adjust this path to your machine.`,
    '',
    `/** The recorded runs of promises. \`ms\` is the duration of a run that settled. */`,
    `const results: { src?: string; id: string; parentId?: string; ms?: number; output?: any; error?: unknown }[] = [`,
    ...results.map((result) => `  ${result},`),
    '];',
    '',
    REPLAY_SOURCE,
    `const actors = startActors(machine${generateProvideCall(machine, invocations)}${options});`,
    '',
    `test(${toSource(`${name} ${id}`)}, async () => {`,
    ...['replacePromises(machine);', ...statements].map((statement) => `  ${statement}`),
    '});',
    '',
  ].join('\n');
}

/** Yields the statements that repeat each entry. */
function* generateEntrySteps(
  machine: AnyStateMachine,
  id: string,
  entries: readonly Entry[],
  applyMasks: (context: unknown) => unknown,
): Generator<string[]> {
  /** The keys of deliveries that the actor also sends in the test. They include those addressed to itself. */
  const resent = new Set<string>();
  /** Delayed events that were scheduled before the oldest entry. The test doesn't schedule them, so it sends them. */
  let inherited: Timer[] = [];
  for (const entry of entries) {
    const { time, events, snapshot, timers, from, sent = [] } = entry;
    if (entry === entries[0] && events[0]?.type !== 'xstate.init') {
      const { value, context } = snapshot;
      const rescheduled = getEventsRaisedOnEntry(machine, id, entry);
      inherited = timers.filter((timer) => !rescheduled.includes(getTimerEventType(timer)));
      yield [
        `// Earlier history is not available. The timers and promises of this state restart here.`,
        `await actors.startAt(${toSource(id)}, ${toSource({ value, context: applyMasks(context) })});`,
      ];
      continue;
    }
    const isResent = from !== undefined && resent.has(from.key);
    for (const { key } of sent) resent.add(key);
    yield events.flatMap((event, index) => {
      if (event[DELAYED_KEY] && event[CHILD_ID_KEY] === undefined) {
        const timer = inherited.findIndex(
          (candidate) => candidate.at <= time && getTimerEventType(candidate) === event.type,
        );
        if (timer === -1) return [];
        inherited.splice(timer, 1);
      } else if (index === events.length - 1 && isResent) return [];
      return generateSteps(id, event);
    });
  }
}

function generateAssertions(
  id: string,
  last: Entry | undefined,
  applyMasks: (context: unknown) => unknown,
): string[] {
  if (!last) return [`assert.fail('This actor has no recorded history to replay.');`];
  const { value, context, status } = last.snapshot;
  // A response omits the properties that are `undefined`.
  const shown: unknown = JSON.parse(JSON.stringify(toDisplayJson(context)));
  const expected = toSource({ value, context: applyMasks(shown), status });
  return [
    `const { value, context, status } = await actors.get(${toSource(id)});`,
    `assert.deepEqual({ value, context, status }, ${expected});`,
  ];
}

/**
 * Joins the statements of the entries, and advances the clock between them.
 *
 * @param steps the statements of each entry, followed by the assertions. The entry of a timer or a
 *   promise has only comments.
 */
function addWaits(entries: readonly Entry[], steps: readonly string[][]): string[] {
  let now = entries[0]?.time ?? 0;
  return steps.flatMap((step, index) => {
    if (step.every((line) => line.startsWith('//'))) return step;
    const passedMs = Math.max(0, ((entries[index] ?? entries.at(-1))?.time ?? now) - now);
    now += passedMs;
    return passedMs > 0 ? [`await actors.pass(${passedMs});`, ...step] : step;
  });
}

/** A callback or an observable runs in the test, unless the root invoked it by name and it failed or completed. */
function generateProvideCall(machine: AnyStateMachine, invocations: readonly Invocation[]): string {
  const replaced = Object.entries(machine.implementations.actors).filter(
    ([name, logic]) =>
      invocations.some(({ src, parentId, result }) => src === name && !parentId && result) &&
      !isPromiseLogic(logic as AnyActorLogic),
  );
  const actors = replaced.map(([name]) => `${toSource(name)}: replay`).join(', ');
  return actors && `.provide({ actors: { ${actors} } })`;
}

/**
 * Returns a function that masks the recorded error messages within a context. The machine stored
 * the original messages, but the test can give it only the masked ones.
 */
function createMaskApplier(
  machine: AnyStateMachine,
  records: readonly HistoryRecord[],
  redactedNames: readonly string[],
) {
  const masked = new Set<string | URL | URLSearchParams>();
  let beforeErrors: HistoryRecord | undefined;
  for (const [index, record] of records.entries()) {
    if (!record.events.includes(REDACTED)) continue;
    if (masked.size === 0) beforeErrors = records[index - 1];
    toDisplayJson(parseHistoryEvents(machine, record), (part, show) => {
      const canBeMasked = isUrl(part) || (typeof part === 'string' && part !== REDACTED);
      if (canBeMasked && String(part).includes(REDACTED)) masked.add(part);
      return isUrl(part) ? null : show(part);
    });
  }
  const mask = createOriginalMasker(masked, redactedNames);
  // `startAt` gets a masked context, so only a full history replays the earlier fields as they were.
  const isFull = records[0] && parseHistoryEvents(machine, records[0])[0]?.type === 'xstate.init';
  const earlier = isFull && beforeErrors && deserializeActorState(machine, beforeErrors.actor.text);
  const earlierFields = Object.entries((earlier && toDisplayJson(earlier.snapshot.context)) || {});
  return (context: unknown) => {
    const result = mapStrings(context, mask);
    // A field that is older than every error can't quote one, even if both contain the same URL.
    for (const [name, value] of earlierFields) {
      const field = Object(context)[name];
      if (field && JSON.stringify(field) === JSON.stringify(value))
        Reflect.set(Object(result), name, field);
    }
    return result;
  };
}

function mapStrings(value: unknown, map: (text: string) => string, copies = new Map()): unknown {
  if (typeof value === 'string') return map(value);
  return copyMembers(value, copies, (member) => mapStrings(member, map, copies));
}

const getTimerEventType = ({ id, event }: Timer) => event?.type ?? id;

/** Returns the types of the timers that are set when an actor starts in a state, as it does with `startAt`. */
function getEventsRaisedOnEntry(machine: AnyStateMachine, id: string, entry: Entry): string[] {
  try {
    const system = ActorSystem.createInState(
      createInertHost(id, machine),
      entry.time,
      entry.snapshot,
    );
    return deserializeActorState(machine, system.serialize().text).timers.map(getTimerEventType);
  } catch {
    return []; // The generated test reports the same error.
  }
}

/** Returns the test statements for an event. Events from timers and promises need no statements. */
function generateSteps(id: string, historyEvent: ActorHistoryEvent): string[] {
  const [child, event] = [historyEvent[CHILD_ID_KEY], copyEvent(historyEvent)];
  const [actor, { type, input }] = [toSource(id), event];
  if (child !== undefined)
    return [`// ${type} was sent to child actor ${child}`.replaceAll(/\s+/g, ' ')];
  if (type === 'xstate.init')
    return [`await actors.start(${actor}${input === undefined ? '' : `, ${toSource(input)}`});`];
  if (type === 'xstate.stop') return [`await actors.end(${actor});`];
  if (type === 'maelstate.retry') return [`await actors.retry(${actor});`];
  return isInternalEvent(type) ? [] : [`await actors.send(${actor}, ${toSource(event)});`];
}

function toResultSource({ src, id, parentId, result }: Invocation): string {
  const fields = [...(src === undefined ? [] : [`src:${toSource(src)}`]), `id:${toSource(id)}`];
  if (parentId !== undefined) fields.push(`parentId:${toSource(parentId)}`);
  if (result) {
    const { type, output, error } = result.event;
    const isDone = type.startsWith('xstate.done.');
    const outcome = isDone ? `output:${toSource(output)}` : `error:${toRejectionSource(error)}`;
    fields.push(`ms:${result.ms}`, outcome);
  }
  return `{${fields.join(',')}}`;
}

/**
 * Returns the code of a rejection value. Only JSON data is replayed unchanged, because other values
 * can hold credentials that the history doesn't mask. A value that the history couldn't store is
 * `undefined` here.
 */
function toRejectionSource(error: unknown): string {
  if (error !== undefined && isDeepStrictEqual(toDisplayJson(error), error)) return toSource(error);
  try {
    // A context shows the name of an error that has no message.
    if (error instanceof Error && !error.message)
      return `Object.assign(new Error(), { name: ${toSource(toDisplayJson(error))} })`;
    return `new Error(${toSource(error instanceof Error ? error.message : String(error))})`;
  } catch {
    return 'new Error()'; // The value has no usable `toString` method.
  }
}

/**
 * Converts a value to JavaScript source code. A value that has no literal form is converted to JSON
 * first.
 */
function toSource(value: unknown): string {
  try {
    return uneval(trimViews(value));
  } catch {
    return toJsonSource(toDisplayJson(value));
  }
}

/**
 * Returns a copy in which each typed array and `DataView` has only its own bytes. `uneval` prints a
 * view's whole buffer, which can be Node.js's buffer pool with the data of other users.
 */
function trimViews(value: unknown, copies = new Map()): unknown {
  if (!ArrayBuffer.isView(value))
    return copyMembers(value, copies, (member) => trimViews(member, copies));
  const { buffer, byteOffset, byteLength } = value;
  if (byteLength === buffer.byteLength) return value;
  if (!copies.has(value)) {
    const copy = types.isTypedArray(value)
      ? value.slice()
      : new DataView(buffer.slice(byteOffset, byteOffset + byteLength));
    copies.set(value, copy);
  }
  return copies.get(value);
}

function toJsonSource(json: unknown): string {
  try {
    return uneval(json);
  } catch {
    // A literal can't have a property named `__proto__`.
    return `JSON.parse(${uneval(JSON.stringify(json))})`;
  }
}
