import type { AnyActorRef } from 'xstate';
import { getActorSourceName } from '../../../node/runtime/host/describe-failure.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import { getParentActor } from '../../../node/xstate/internals.ts';
import type { CheckerSummaryLine } from '../../checkers/checker.ts';
import { formatWordList } from '../../utils/format.ts';

// Formatting for the summary rows that say what the machines of a simulation did.

/** The maximum number of lines in a row, and of nodes in a line. */
const MAX_LISTED = 3;

export const formatChildSuffix = (actor: AnyActorRef) =>
  getParentActor(actor) ? ` in child actor ${quote(getActorSourceName(actor))}` : '';

export function formatNodes(nodes: readonly EndpointId[]): string {
  if (nodes.length > MAX_LISTED) return `${nodes.length} nodes`;
  return formatWordList(nodes.toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1)));
}

export function toRow(label: string, lines: readonly string[]): CheckerSummaryLine[] {
  const more = lines.length > MAX_LISTED ? [`and ${lines.length - MAX_LISTED} more`] : [];
  return lines.length > 0 ? [[label, [...lines.slice(0, MAX_LISTED), ...more].join('\n')]] : [];
}
