import { isSameJson } from '../../../node/wire/json/canonical-json.ts';
import { quote } from '../../../node/wire/quote.ts';
import type { Evidence, Finding } from '../../checkers/finding.ts';
import { getNodeForProcess } from '../../runner/test-options.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import type { ServedRequest, ServiceCall } from '../recording/call-recorder.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import { toMicroseconds } from '../report-data.ts';
import { groupCallsByKey, formatCallKey, getWrittenValue } from './key-calls.ts';
import { getEvidenceEvents } from './evidence-events.ts';
import { createMisuseFinding } from './misuse.ts';

type CallRecording = Pick<RecordedRun, 'calls' | 'inEvidence'>;

/**
 * Finds invalid results that a node served from a stale copy in memory or from a stale read of a
 * service.
 */
export function findStaleServiceReads(recording: CallRecording, run: SavedRunRecord): Finding[] {
  const { calls, areNodesIsolated } = recording.calls;
  const evidence = run.results.findings.flatMap((finding) => finding.evidence);
  const invalidReplies = new Set(
    evidence.flatMap((item) => findInvalidReplies(item, recording, run)),
  );
  const replies = [...invalidReplies];
  const values = replies.flatMap((reply) => describeStaleValues(reply, calls));
  const copies = areNodesIsolated ? replies.map((it) => describeCachedReply(it, calls)) : [];
  return [createMisuseFinding('old value', values), createMisuseFinding('old copy', copies)];
}

/**
 * Returns the client requests whose replies the evidence marks as invalid: the operations in its
 * timeline, or else the last read from each node that it refers to.
 */
function findInvalidReplies(
  evidence: Evidence,
  { calls: { requests }, inEvidence }: CallRecording,
  { options, loadBeganAt }: SavedRunRecord,
): ServedRequest[] {
  const wrong = getEvidenceEvents(evidence).filter(({ isWrong }) => isWrong);
  const operations = wrong.flatMap(({ event }) => inEvidence.get(event) ?? []);
  if (evidence.picture?.kind === 'timeline') {
    return operations.flatMap(({ process, endedAt }) => {
      const node = getNodeForProcess(process, options);
      const getTimeDistance = ({ repliedAt }: ServedRequest) =>
        Math.abs(toMicroseconds(repliedAt) - toMicroseconds(loadBeganAt) - (endedAt ?? 0));
      const repliedRequests = requests.filter(
        (request) => request.node === node && request.repliedAt < Infinity,
      );
      return repliedRequests
        .toSorted((a, b) => getTimeDistance(a) - getTimeDistance(b))
        .slice(0, 1);
    });
  }
  const nodes = new Set(
    [evidence.process ?? []].flat().map((processId) => getNodeForProcess(processId, options)),
  );
  return [...nodes].flatMap(
    (node) =>
      requests.findLast((request) => request.node === node && request.reply?.type === 'read_ok') ??
      [],
  );
}

/** Describes each stale value that the node read from a service and returned in this reply. */
function describeStaleValues(
  { node, repliedAt, reply }: ServedRequest,
  calls: readonly ServiceCall[],
): string[] {
  return groupCallsByKey(calls).flatMap((keyCalls) => {
    const read = keyCalls.findLast(
      (call) => call.node === node && call.request.type === 'read' && call.servedAt <= repliedAt,
    );
    const latestWrite =
      read && keyCalls.findLast((call) => getWrittenValue(call) && call.servedAt <= read.servedAt);
    if (!latestWrite || !read.pendingRequests.some((request) => request.reply === reply)) return [];
    const [readValue, currentValue] = [read.reply.value, getWrittenValue(latestWrite)?.value];
    if (isSameJson(readValue, currentValue) || !isSameJson(readValue, reply?.value)) return [];
    return [
      `${node} read the stale value ${quote(readValue)} from ${formatCallKey(read)} and returned it to the client. The current value was ${quote(currentValue)}.`,
    ];
  });
}

/**
 * Describes a reply that a node served from memory after another node changed the data in a
 * service. Returns `undefined` if the node called a service for this request or its copy was
 * current.
 */
export function describeCachedReply(
  clientRequest: ServedRequest,
  calls: readonly ServiceCall[],
): string | undefined {
  const { node, repliedAt, reply } = clientRequest;
  const nodeCalls = calls.filter((call) => call.node === node && call.servedAt <= repliedAt);
  if (nodeCalls.some(({ pendingRequests }) => pendingRequests.includes(clientRequest)))
    return undefined;
  const lastRead = nodeCalls.findLast(({ request }) => request.type !== 'write');
  const unseenWrite = calls.find(
    (call) =>
      call.node !== node &&
      getWrittenValue(call) &&
      call.servedAt > (lastRead?.servedAt ?? -1) &&
      call.servedAt <= repliedAt,
  );
  if (!unseenWrite) return undefined;
  return `${node} replied ${quote(reply)} from memory, without reading ${unseenWrite.service} after another node wrote to it.`;
}
