import type { EndpointId } from 'maelstate';
import type { RaftMessageEvent } from '../../messages.ts';
import { type AppliedJson, serializeApplied } from '../../state/applied.ts';
import { getOwnProperty } from '../../state/get-own-property.ts';
import type { OutgoingRepair } from '../../state/leader-state.ts';
import type { RaftState } from '../../state/raft-state.ts';
import { SnapshotChunker } from '../../state/snapshot-chunker.ts';
import { setFollowerState } from '../replicators.ts';
import type { RaftStep } from '../step.ts';

/*
 * Divergence repair replaces the state of a follower with a snapshot of the leader's state, while log replication
 * continues. The follower reports its progress in every `appended` message until the repair is complete. The leader
 * sends one chunk at a time, so a repair survives lost messages, and a new leader starts it again.
 */

/** Handles the repair fields of a follower's `appended` message at the leader. */
export function continueRepair(
  step: RaftStep,
  id: EndpointId,
  { repair: progress }: RaftMessageEvent<'appended'>['body'],
): void {
  const { state, tunables } = step;
  const follower = getOwnProperty(step.leader.followers, id);
  if (!follower) return;
  if (!progress) {
    if (follower.repair) setFollowerState(step, id, { ...follower, repair: undefined });
    return;
  }

  const repair = follower.repair ?? startRepair(step);
  const offset = progress.index === repair.index ? progress.received : 0;
  const isInFlight = offset === repair.offset && state.now() - repair.sentAt < tunables.retryMs;
  if (isInFlight) return;
  setFollowerState(step, id, { ...follower, repair: { ...repair, offset, sentAt: state.now() } });
  step.send(id, { ...buildRepairHeader(step, repair), offset, ...repair.text.getChunk(offset) });
}

function startRepair({ state: { applied }, latestService, tunables }: RaftStep): OutgoingRepair {
  const text = new SnapshotChunker(
    serializeApplied(applied, latestService),
    tunables.messageLength,
  );
  return { index: applied.index, term: applied.term, text, offset: 0, sentAt: -Infinity };
}

function buildRepairHeader({ state, leader }: RaftStep, snapshot: { index: number; term: number }) {
  return {
    type: 'install_snapshot' as const,
    term: state.persistent.currentTerm,
    round: leader.round,
    ...(leader.cluster !== undefined && { cluster: leader.cluster }),
    replaces: true,
    lastIncludedIndex: snapshot.index,
    lastIncludedTerm: snapshot.term,
  };
}

/**
 * Returns how much of the current leader's state this follower has received, or `undefined` if no
 * repair is in progress.
 */
export function getRepairProgress({
  comparison: { repair },
  persistent,
}: RaftState): { index: number; received: number } | undefined {
  if (!repair) return undefined;
  const isCurrent = repair.term === persistent.currentTerm;
  return isCurrent
    ? { index: repair.index, received: repair.text.length }
    : { index: 0, received: 0 };
}

/** Ends the repair, so that this node stops requesting the leader's state. */
export function endRepair({ state }: RaftStep): void {
  if (state.comparison.repair) state.comparison = { ...state.comparison, repair: undefined };
}

/**
 * Adds a chunk to the state that this follower is receiving. Duplicate and out-of-order chunks are ignored.
 *
 * @returns the leader's state after the last chunk, otherwise what happened to the chunk
 */
export function addRepairChunk(
  { state }: RaftStep,
  {
    term,
    lastIncludedIndex: index,
    offset,
    data,
    done,
  }: RaftMessageEvent<'install_snapshot'>['body'],
): AppliedJson | 'accepted' | 'ignored' {
  const { repair } = state.comparison;
  if (!repair || (repair.term === term && index < repair.index)) return 'ignored';
  const before = repair.term === term && repair.index === index ? repair.text : '';
  if (offset !== before.length) return 'ignored';
  const text = before + data;
  if (done) return JSON.parse(text) as AppliedJson;
  state.comparison = { ...state.comparison, repair: { term, index, text } };
  return 'accepted';
}
