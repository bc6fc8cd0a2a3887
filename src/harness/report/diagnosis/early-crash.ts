import type { EndpointId } from '../../../node/wire/message.ts';
import type { Finding } from '../../checkers/finding.ts';
import { hasType } from '../../checkers/finding-types.ts';
import { isClient } from '../../cluster/network/network.ts';
import type { SendLine } from '../../results/read-journal.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { formatWordList } from '../../utils/format.ts';

/**
 * Adds a question to a node failure that ended the run while a restarted node was handling a message
 * that preceded its `topology`. A node can rely on the order of the first start by accident.
 */
export function explainEarlyCrash(finding: Finding, run: SavedRunRecord): Finding {
  const hasKills = run.schedule.some(({ kind }) => kind === 'kill');
  const nodes = hasKills && hasType(finding, 'broken rule') ? findEarlyReceivers(run) : [];
  if (nodes.length === 0) return finding;
  const [first, ...rest] = finding.evidence;
  const question = `After a restart, ${formatWordList(nodes)} got a message from another node before "topology". Can the node handle a message at that point?`;
  return {
    ...finding,
    evidence: [{ ...first, asks: [...(first?.asks ?? []), question] }, ...rest],
  };
}

/** Returns the nodes that got such a message, and never replied to `topology`. */
function findEarlyReceivers(run: SavedRunRecord): EndpointId[] {
  const inFlight = new Map<number, SendLine>();
  const awaitsTopology = new Map<EndpointId, boolean>();
  const receivers = new Set<EndpointId>();
  for (const line of run.messages()) {
    if (line.type === 'send') {
      if (!isClient(line.dest)) inFlight.set(line.id, line);
      else if (line.body.type === 'topology_ok') receivers.delete(line.src);
      continue;
    }
    const message = inFlight.get(line.id);
    if (!message) continue;
    inFlight.delete(line.id);
    const { src, dest, body } = message;
    if (!isClient(src)) {
      if (awaitsTopology.get(dest)) receivers.add(dest);
    } else if (body.type === 'topology') awaitsTopology.set(dest, false);
    else if (body.type === 'init' && awaitsTopology.has(dest)) {
      awaitsTopology.set(dest, true);
      receivers.delete(dest);
    }
  }
  return [...receivers];
}
