import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { Finding } from '../../checkers/finding.ts';
import { getSentPosition } from '../../workloads/builtin/kafka.ts';
import type { CallRecorder, ServiceCall } from '../recording/call-recorder.ts';
import {
  groupCallsByKey,
  createLostUpdateFinding,
  type UnsafeOverwrite,
  findUnsafeOverwrites,
  getWrittenValue,
} from './key-calls.ts';

/** Finds client data that nodes lost in a key-value service by overwriting it. */
export function findLostItems({ calls }: CallRecorder): Finding {
  const overwrites = groupCallsByKey(calls).flatMap(findUnsafeOverwrites);
  return createLostUpdateFinding(overwrites.filter(hasLostData));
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
