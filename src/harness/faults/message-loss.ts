import type { NetworkMessage } from '../cluster/network/network.ts';
import type { Fault } from './fault.ts';

/**
 * The assumed maximum time that a message is in flight. A fault that starts within this time after
 * the send may have dropped it.
 */
const MAX_FLIGHT_SECONDS = 1;

interface LossCause {
  /** A description such as `n2 was down`. */
  text: string;
  fault: Fault;
}

/**
 * Infers from the schedule which fault dropped an undelivered message. Returns `undefined` if no
 * fault applies, or if several faults may have dropped it and none is certain.
 *
 * @param sentAt The send time, in seconds since the workload started.
 */
export function findMessageLossCause(
  { src, dest }: Pick<NetworkMessage, 'src' | 'dest'>,
  sentAt: number,
  schedule: readonly Fault[],
): LossCause | undefined {
  const definiteCauses = new Map<string, Fault>();
  const possibleCauses = new Map<string, Fault>();
  for (const fault of schedule) {
    if (sentAt + MAX_FLIGHT_SECONDS < fault.from || sentAt > fault.to) continue;
    const reasons = sentAt >= fault.from ? definiteCauses : possibleCauses;
    if ('cuts' in fault && fault.cuts[dest]?.includes(src))
      reasons.set(`${src} → ${dest} was partitioned`, fault);
    if (fault.kind === 'kill' && fault.nodes.includes(dest)) reasons.set(`${dest} was down`, fault);
    if (fault.kind === 'loss' && sentAt >= fault.from)
      possibleCauses.set('the network dropped it', fault);
  }
  const [first, ...otherCauses] =
    definiteCauses.size > 0 ? [[...definiteCauses][0]] : possibleCauses;
  if (!first || otherCauses.length > 0) return undefined;
  const [text, fault] = first;
  return { text, fault };
}
