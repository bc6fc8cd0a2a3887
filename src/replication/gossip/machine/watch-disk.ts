import { computeGossipTiming } from '../protocol/timing.ts';
import type { Enqueue, GossipContext } from './context.ts';

const STALL_TIMER_ID = 'disk.stalled';

const getStallMs = ({ budgetMs }: GossipContext) => computeGossipTiming(budgetMs).maxProbeTimeoutMs;

/** Restarts the stall timer after a sync or the first write to an idle disk, or stops it. */
export function watchDisk(context: GossipContext, isBusy: boolean, enqueue: Enqueue): void {
  if (context.pending.length > 0) enqueue.cancel(STALL_TIMER_ID);
  if (isBusy)
    enqueue.raise({ type: 'disk.stalled' }, { id: STALL_TIMER_ID, delay: getStallMs(context) });
}

export function reportRecovery(enqueue: Enqueue): void {
  enqueue.emit({ type: 'log', text: 'The disk is completing writes again', level: 'info' });
}

export function reportStall(context: GossipContext, enqueue: Enqueue): void {
  const text = `The disk has not completed a write for ${getStallMs(context) / 1000} s. Until it does, ${context.nodeId} acknowledges no changes and ignores its peers. Check the disk of the data directory.`;
  enqueue.emit({ type: 'log', text, level: 'warning' });
}
