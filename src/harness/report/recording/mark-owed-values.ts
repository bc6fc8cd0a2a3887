import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import type { Results } from '../../checkers/checker.ts';
import type { Kill } from '../diagnosis/fault-queries.ts';
import type { ClientActivity } from './record-operations.ts';

/**
 * In a `--no-heal` test, sets `owedTo` on each value. A component owes its nodes the values that a
 * survivor in it acknowledged, and the values in its final reads.
 */
export function markOwedValues(
  { values, lastReads }: Pick<ClientActivity, 'values' | 'lastReads'>,
  nodes: readonly EndpointId[],
  kills: readonly Kill[],
  { workload }: Results,
): void {
  const { components, compared = [] } = workload as Partial<Record<string, EndpointId[][]>>;
  if (!components) return;
  const killed = new Set(kills.map(({ node }) => node));
  const readers = new Set(compared.flat());
  for (const value of values.values()) value.owedTo = [];
  for (const component of components) {
    const members = component.map((node) => nodes.indexOf(node));
    const reads = members
      .filter((index) => readers.has(nodes[index]!))
      .map((index) => lastReads.get(index) ?? []);
    const returned = new Set(reads.flat().map(jsonKey));
    for (const [key, { node, outcome, owedTo }] of values) {
      const isFromSurvivor =
        outcome === 'ok' && members.includes(node) && !killed.has(nodes[node]!);
      if (isFromSurvivor || returned.has(key)) owedTo!.push(...members);
    }
  }
}
