import { isClient } from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';
import type { SendLine } from '../../results/read-journal.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { select, type Selection } from './exchanges.ts';
import { type ClientOperation, type ExcerptRule, selectOperation, selectRequest } from './rule.ts';
import type { HistoryEvent } from '../../history/history.ts';

/** The maximum number of messages that the read causes, and that lead up to it. */
const MAX_READ_TRAFFIC = 3;
const MAX_INPUTS = 8;

/** A starting value plus only the increments (`up`) or only the decrements (`down`) of some adds. */
interface Totals {
  up: number;
  down: number;
}

/** Three sets of adds that a read can be expected to include. */
interface Baselines {
  /** The adds that any node acknowledged. A node that lags can miss some of them. */
  acknowledged: Totals;
  /** These two come from the reader's `NodeSums`, so lag can't explain missing them. */
  own: Totals;
  sinceRead: Totals;
}

/** A read that the excerpt may show, with its history index and the same node's previous read. */
interface Candidate {
  index: number;
  read: ClientOperation;
  previous: ClientOperation | undefined;
}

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
 */
export class SumRule implements ExcerptRule {
  readonly #finalEvent: number | undefined;
  readonly #invoked: Totals = { up: 0, down: 0 };
  readonly #acknowledged: Totals = { up: 0, down: 0 };
  readonly #nodes = new Map<string, NodeSums>();
  /** The node's `sinceRead` when each add was invoked. A later read may already include the add. */
  readonly #pendingAdds = new Map<ClientOperation, Totals>();
  /** Copies of the totals from when each read was invoked. */
  readonly #pendingReads = new Map<ClientOperation, Baselines>();

  /** @param finalEvent The history index of a final read that the checker rejected. */
  constructor(finalEvent: number | undefined) {
    this.#finalEvent = finalEvent;
  }

  observe(operation: ClientOperation, event: HistoryEvent): void {
    const node = getOrAdd(this.#nodes, operation.node, () => new NodeSums());
    if (event.f === 'add') this.#observeAdd(node, operation, event);
    else this.#observeRead(node, operation, event);
  }

  select(): Selection[] {
    const chosen = this.#findEarliest('firstUnexplained') ?? this.#findEarliest('firstOutdated');
    return chosen ? selectInputs(chosen) : [];
  }

  #observeAdd(node: NodeSums, add: ClientOperation, { type, value }: HistoryEvent): void {
    const delta = Number(value);
    const direction = delta > 0 ? 'up' : 'down';
    if (type === 'invoke') {
      this.#pendingAdds.set(add, node.sinceRead);
      this.#invoked[direction] += delta;
      return;
    }
    const sinceRead = this.#pendingAdds.get(add)!;
    this.#pendingAdds.delete(add);
    if (type !== 'ok') return;
    for (const totals of [this.#acknowledged, node.own, sinceRead]) totals[direction] += delta;
  }

  #observeRead(node: NodeSums, read: ClientOperation, { type, value, index }: HistoryEvent): void {
    if (type === 'invoke') {
      this.#pendingReads.set(read, {
        acknowledged: { ...this.#acknowledged },
        own: { ...node.own },
        sinceRead: { ...node.sinceRead },
      });
      return;
    }
    const { acknowledged, own, sinceRead } = this.#pendingReads.get(read)!;
    this.#pendingReads.delete(read);
    if (type !== 'ok') return;
    const sum = Number(value);
    if (this.#canInclude(sum, acknowledged) && index !== this.#finalEvent) {
      node.firstOutdated = undefined;
      node.firstUnexplained = undefined;
    } else {
      const candidate = { index, read, previous: node.lastRead };
      const isExplainedByLag = this.#canInclude(sum, own) && this.#canInclude(sum, sinceRead);
      node.firstOutdated ??= candidate;
      if (!isExplainedByLag) node.firstUnexplained ??= candidate;
    }
    node.lastRead = read;
    node.sinceRead = { up: sum, down: sum };
  }

  /** Returns whether a sum can include the given adds, if any invoked add may also have applied. */
  #canInclude(sum: number, { up, down }: Totals): boolean {
    const lowest = up + this.#invoked.down;
    const highest = down + this.#invoked.up;
    return lowest <= sum && sum <= highest;
  }

  #findEarliest(kind: 'firstUnexplained' | 'firstOutdated'): Candidate | undefined {
    const candidates = [...this.#nodes.values()].flatMap((node) => node[kind] ?? []);
    return candidates.toSorted((a, b) => a.index - b.index)[0];
  }
}

/** Selects two reads of a node, and the messages that could have changed its sum. */
function selectInputs({ read, previous }: Candidate): Selection[] {
  const [request, traffic] = selectOperation(read, MAX_READ_TRAFFIC);
  const precedesReply = ({ time }: SendLine) =>
    time <= read.endedAt && !request.exchanges[0]?.reply;
  const isInput = ({ src, dest, body }: SendLine) =>
    isService(dest)
      ? body.type !== 'read'
      : dest === read.node && (!isClient(src) || body.type === 'add');
  const isRecentInput = (message: SendLine) =>
    message.time >= (previous?.invokedAt ?? 0) && isInput(message);
  const isRelated = (message: SendLine) =>
    isInput(message) || message.src === read.node || message.body.type === 'add';
  return [
    request,
    ...(previous ? [selectRequest(previous)] : []),
    select('first', traffic.limit, (message) => precedesReply(message) && traffic.matches(message)),
    select('last', MAX_INPUTS, (message) => precedesReply(message) && isRecentInput(message)),
    select('last', MAX_INPUTS, (message) => precedesReply(message) && isRelated(message)),
  ];
}
