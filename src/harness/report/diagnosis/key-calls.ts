import { isSameJson, jsonKey } from '../../../node/wire/json/canonical-json.ts';
import { quote } from '../../../node/wire/quote.ts';
import { groupBy } from '../../utils/group-by.ts';
import type { Suspicion } from '../../checkers/finding.ts';
import { createMisuseFinding } from './misuse.ts';
import type { ServiceCall } from '../recording/call-recorder.ts';

/** Formats the key that a call accesses, such as `key "sum" in seq-kv`. */
export const formatCallKey = ({ request, service }: ServiceCall) =>
  `key ${quote(request.key)} in ${service}`;

/** Returns the value that a successful write or cas stored, or `undefined` for any other call. */
export const getWrittenValue = ({
  request,
  reply,
}: ServiceCall): { value: unknown } | undefined => {
  if (reply.type === 'write_ok') return { value: request.value ?? null };
  return reply.type === 'cas_ok' ? { value: request.to ?? null } : undefined;
};

/**
 * Groups calls by service and key, in the order in which they were served. Skips `lww-kv`, which
 * can lose writes even if the nodes are correct.
 */
export function groupCallsByKey(calls: readonly ServiceCall[]): ServiceCall[][] {
  const reliableCalls = calls.filter(({ service }) => service !== 'lww-kv');
  const getGroupKey = ({ service, request }: ServiceCall) =>
    `${service} ${String(jsonKey(request.key ?? null))}`;
  return [...groupBy(reliableCalls, getGroupKey).values()];
}

/** A write that replaced a value that the writing node had not read. */
export interface UnsafeOverwrite {
  call: ServiceCall;
  /** The earlier write or cas whose value was replaced. */
  lost: ServiceCall;
  /** The writing node's most recent read of the key, if any. */
  read?: ServiceCall | undefined;
}

/**
 * Finds writes that replaced a value stored after the writer's last read. All `calls` must be for
 * the same key.
 */
export function findUnsafeOverwrites(calls: readonly ServiceCall[]): UnsafeOverwrite[] {
  const overwrites: UnsafeOverwrite[] = [];
  const lastReadByNode = new Map<string, ServiceCall>();
  let latestWrite: ServiceCall | undefined;
  for (const call of calls) {
    if (call.request.type === 'read') lastReadByNode.set(call.node, call);
    if (!getWrittenValue(call)) continue;
    const lastRead = lastReadByNode.get(call.node);
    const hasReadLatest =
      latestWrite === undefined || (lastRead && lastRead.servedAt >= latestWrite.servedAt);
    if (call.request.type === 'write' && latestWrite && !hasReadLatest) {
      overwrites.push({ call, lost: latestWrite, read: lastRead });
    }
    latestWrite = call;
  }
  return overwrites;
}

function describeOverwrite({ call, lost, read }: UnsafeOverwrite): string {
  const { node, request } = call;
  const writer = lost.node === node ? `${node} itself` : lost.node;
  const replacedValue = quote(getWrittenValue(lost)?.value);
  if (!read)
    return `${node} wrote ${quote(request.value)} to ${formatCallKey(call)} without reading the key first, which overwrote the value ${replacedValue} that ${writer} had written.`;
  const readValue = read.reply.type === 'read_ok' ? quote(read.reply.value) : 'no value';
  return `${node} read ${readValue} from ${formatCallKey(call)} and then wrote ${quote(request.value)}, but ${writer} had changed the value to ${replacedValue} in between.`;
}

/** Creates a `lost update` finding from overwrites that are known to have lost data. */
export function createLostUpdateFinding(overwrites: readonly UnsafeOverwrite[]): Suspicion {
  const finding = createMisuseFinding('lost update');
  if (!overwrites.some(({ read }) => read)) {
    finding.problem =
      'Nodes overwrote values that other nodes had written without reading them first.';
  }
  // If the replaced value equals the value that was read, a cas would have succeeded too.
  const showsLoss = ({ lost, read }: UnsafeOverwrite) =>
    !isSameJson(read?.reply.value, getWrittenValue(lost)?.value);
  for (const overwrite of overwrites.filter(showsLoss))
    finding.add({ why: [describeOverwrite(overwrite)] });
  return finding;
}
