import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import { type Finding, addExplanation } from '../../checkers/finding.ts';
import { getSentPosition } from '../../workloads/builtin/kafka.ts';
import type { CallRecorder, ServedRequest, ServiceCall } from '../recording/call-recorder.ts';
import {
  groupCallsByKey,
  describeIgnoredCasFailure,
  createLostUpdateFinding,
  type UnsafeOverwrite,
  findUnsafeOverwrites,
  getWrittenValue,
} from './key-calls.ts';
import { createMisuseFinding } from './misuse.ts';

/**
 * Finds client data that nodes lost in a key-value service, either by overwriting it or by ignoring
 * a failed cas.
 *
 * @param mayOverwrite Whether the workload's clients overwrite values, in which case overwrites are
 *   not reported.
 */
export function findLostItems({ calls }: CallRecorder, mayOverwrite: boolean): Finding[] {
  const overwritten: UnsafeOverwrite[] = [];
  const ignoredCasFailures = createMisuseFinding('refused cas');
  for (const keyCalls of groupCallsByKey(calls)) {
    const lossyOverwrites = mayOverwrite ? [] : findUnsafeOverwrites(keyCalls).filter(hasLostData);
    overwritten.push(...lossyOverwrites);
    const lastAttempts = findLastFailedAttempts(keyCalls);
    const lastWrites = indexLastWrites(keyCalls);
    for (const [index, call] of keyCalls.entries()) {
      const request = lastAttempts.has(call) ? findOriginatingRequest(call) : undefined;
      if (!request || !hasSuccessReply(request)) continue;
      // A value without arrays, such as the next offset, can match an unrelated request by
      // coincidence. In that case, count a later write for any of the pending requests as a retry.
      const candidates = collectArrayElements(call.request.to) ? [request] : call.pendingRequests;
      const wasRetried = candidates.some((other) => (lastWrites.get(other) ?? -1) > index);
      if (wasRetried) continue;
      const why = describeIgnoredCasFailure(call, request);
      addExplanation(ignoredCasFailures, why);
    }
  }
  return [createLostUpdateFinding(overwritten), ignoredCasFailures];
}

/** Returns the failed calls, except the calls that the node repeated, as it does to wait for a lock. */
function findLastFailedAttempts(keyCalls: readonly ServiceCall[]): Set<ServiceCall> {
  const attempts = new Map<unknown, ServiceCall>();
  for (const call of keyCalls) {
    const { node, request, reply } = call;
    if (reply.type === 'error') attempts.set(jsonKey([node, request.from, request.to]), call);
  }
  return new Set(attempts.values());
}

/** Maps each client request to the index of the last successful write while it was pending. */
function indexLastWrites(keyCalls: readonly ServiceCall[]): Map<ServedRequest, number> {
  const indexes = new Map<ServedRequest, number>();
  for (const [index, call] of keyCalls.entries()) {
    if (!getWrittenValue(call)) continue;
    for (const request of call.pendingRequests) indexes.set(request, index);
  }
  return indexes;
}

const hasSuccessReply = ({ reply }: ServedRequest) => reply !== undefined && reply.type !== 'error';

/**
 * Returns the client request that caused a cas, which is the only pending request that contains an
 * item added by the cas. Returns `undefined` unless exactly one request matches.
 */
function findOriginatingRequest({ request: { type, from, to }, pendingRequests }: ServiceCall) {
  if (type !== 'cas') return undefined;
  const before = new Set(listItems(from));
  const added = new Set(listItems(to).filter((item) => !before.has(item)));
  const [match, ...others] = pendingRequests.filter(({ body, reply }) => {
    const { type: _, msg_id: _n, ...fields } = body;
    const requestValues = [...Object.values(fields), getSentPosition(body, reply)?.offset];
    return requestValues.some((field) => listItems(field).some((item) => added.has(item)));
  });
  return others.length === 0 ? match : undefined;
}

/**
 * Returns whether an overwrite lost data: it removed array elements, or two writers assigned the
 * same offset.
 */
function hasLostData({ call, lost, read }: UnsafeOverwrite): boolean {
  const [oldValue, newValue] = [getWrittenValue(lost)?.value, getWrittenValue(call)?.value];
  const elements = collectArrayElements(oldValue);
  if (elements) {
    const remaining = new Set(listItems(newValue));
    // The node may have removed its own elements on purpose.
    const isOwnValue = call.node === lost.node && !read;
    return !isOwnValue && elements.some((item) => !remaining.has(item));
  }
  const offsets = [newValue, read?.reply.value ?? 0];
  return (
    read !== undefined &&
    oldValue === newValue &&
    offsets.some((offset) => isAssignedTwice(offset, call, lost))
  );
}

/** Returns whether two sends to one log, one pending during each call, both received the offset. */
function isAssignedTwice(offset: unknown, call: ServiceCall, otherCall: ServiceCall): boolean {
  const getSends = ({ pendingRequests }: ServiceCall) =>
    pendingRequests.flatMap((request) => {
      const position = getSentPosition(request.body, request.reply);
      return position && position.offset === offset ? { request, log: position.log } : [];
    });
  return getSends(call).some((send) =>
    getSends(otherCall).some((other) => other.request !== send.request && other.log === send.log),
  );
}

/**
 * Returns comparison keys for the elements of all arrays in a value. A value without arrays counts
 * as one item, and `null` or `undefined` as no items.
 */
function listItems(value: unknown): unknown[] {
  return (
    collectArrayElements(value) ?? (value === undefined || value === null ? [] : [jsonKey(value)])
  );
}

function collectArrayElements(value: unknown): unknown[] | undefined {
  if (Array.isArray(value)) return value.map((element) => jsonKey(element));
  if (typeof value !== 'object' || value === null) return undefined;
  const inner = Object.values(value).flatMap((field) => collectArrayElements(field) ?? []);
  return inner.length > 0 ? inner : undefined;
}
