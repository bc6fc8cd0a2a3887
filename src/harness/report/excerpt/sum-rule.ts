import { isClient } from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';
import type { SendLine } from '../../results/read-journal.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { select } from './exchanges.ts';
import { type ClientOperation, type ExcerptRule, selectOperation } from './rule.ts';

/** The bounds that acknowledged adds put on a read: a base plus their increments or decrements. */
type Totals = { up: number; down: number };

type Candidate = { index: number; read: ClientOperation; previous: ClientOperation | undefined };

class NodeSums {
  /** The adds that this node acknowledged. */
  readonly own: Totals = { up: 0, down: 0 };
  /** The result of `lastRead`, plus the adds that this node has served since. */
  sinceRead: Totals = { up: 0, down: 0 };
  lastRead: ClientOperation | undefined;
  /** The first read since the node was last up to date, and the first that lag can't explain. */
  firstOutdated: Candidate | undefined;
  firstUnexplained: Candidate | undefined;
}

/**
 * Chooses a read of a counter. A stale read is legal, so the candidates are the reads after which
 * their node is never up to date again. Prefers the first that replication lag can't explain.
 *
 * @param finalEvent The history index of a final read that the checker rejected.
 */
export function createSumRule(finalEvent: number | undefined): ExcerptRule {
  const invoked: Totals = { up: 0, down: 0 };
  const acknowledged: Totals = { up: 0, down: 0 };
  const nodes = new Map<string, NodeSums>();
  /** For an add, the totals that it will change. For a read, their values when it was invoked. */
  const pending = new Map<ClientOperation, Totals[]>();
  const add = (totals: Totals, delta: number) => (totals[delta > 0 ? 'up' : 'down'] += delta);
  return {
    observe(operation, { type, f, value, index }) {
      const node = getOrAdd(nodes, operation.node, () => new NodeSums());
      const number = Number(value);
      if (type === 'invoke') {
        const totals = [acknowledged, node.own, node.sinceRead];
        pending.set(operation, f === 'add' ? totals : totals.map((each) => ({ ...each })));
        if (f === 'add') add(invoked, number);
        return;
      }
      const totals = pending.get(operation)!;
      pending.delete(operation);
      if (type !== 'ok') return;
      if (f === 'add') return totals.forEach((each) => add(each, number));
      const [isCurrent, hasOwnAdds, followsLastRead] = totals.map(
        ({ up, down }) => up + invoked.down <= number && number <= down + invoked.up,
      );
      const candidate = { index, read: operation, previous: node.lastRead };
      node.firstOutdated ??= candidate;
      if (!hasOwnAdds || !followsLastRead) node.firstUnexplained ??= candidate;
      if (isCurrent && index !== finalEvent) node.firstOutdated = node.firstUnexplained = undefined;
      node.lastRead = operation;
      node.sinceRead = { up: number, down: number };
    },
    select() {
      const [chosen] = (['firstUnexplained', 'firstOutdated'] as const).flatMap((kind) =>
        [...nodes.values()]
          .flatMap((node) => node[kind] ?? [])
          .toSorted((a, b) => a.index - b.index),
      );
      return chosen ? selectInputs(chosen) : [];
    },
  };
}

/** Selects two reads of a node, and the messages that could have changed its sum. */
function selectInputs({ read, previous }: Candidate) {
  const [request, traffic] = selectOperation(read, 3);
  const precedesReply = ({ time }: SendLine) =>
    time <= read.endedAt && !request.exchanges[0]?.reply;
  const isInput = ({ src, dest, body }: SendLine) =>
    isService(dest)
      ? body.type !== 'read'
      : dest === read.node && (!isClient(src) || body.type === 'add');
  const isRecent = ({ time }: SendLine) => time >= (previous?.invokedAt ?? 0);
  return [
    request,
    ...(previous ? selectOperation(previous, 0) : []),
    select('first', traffic.limit, (message) => precedesReply(message) && traffic.matches(message)),
    select('last', 8, (message) => precedesReply(message) && isRecent(message) && isInput(message)),
    select(
      'last',
      8,
      (message) =>
        precedesReply(message) &&
        (isInput(message) || message.src === read.node || message.body.type === 'add'),
    ),
  ];
}
