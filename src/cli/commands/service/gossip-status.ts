import { escapeControlCharacters } from '../../../node/wire/escape-control-characters.ts';
import { describeRefusal } from '../../../service/nats/gossip-problems.ts';
import type { NodeReport } from '../../../service/nats/node-report.ts';
import { formatTextTable } from './actor-status.ts';

/**
 * Formats a table with one row for each node that any gossip node lists, and explains refusals.
 *
 * @param unreachableLabel the role to show for nodes that sent no report
 */
export function formatGossipStatus(
  reports: readonly NodeReport[],
  unreachableLabel: string,
): string {
  const ids = new Set(reports.flatMap(({ node, gossip }) => [node, ...(gossip?.members ?? [])]));
  const rows = [...ids].toSorted().map((id) => {
    const report = reports.find(({ node }) => node === id);
    if (!report) return [id, unreachableLabel];
    const { state, gossip, process } = report;
    if (!gossip || state !== 'serving')
      return [id, state === 'serving' ? 'running' : state, '', '', process];
    const role = gossip.isDiskStalled ? 'disk stalled' : gossip.hub === null ? 'hub' : 'follower';
    return [id, role, String(gossip.entries), gossip.unreached.join(',') || '-', process];
  });
  const refusals = reports.flatMap(({ node }) => describeRefusal(node, reports) ?? []);
  const table = formatTextTable([['NODE', 'ROLE', 'ENTRIES', 'UNREACHED', 'PROCESS'], ...rows]);
  return [table, ...refusals.map((text) => escapeControlCharacters(text))].join('\n\n');
}
