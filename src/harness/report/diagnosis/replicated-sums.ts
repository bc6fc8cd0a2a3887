import { quote } from '../../../node/wire/quote.ts';
import { isReply } from '../../cluster/network/network.ts';
import type { Nanoseconds } from '../../cluster/time/clock.ts';
import type { JournalLine, SendLine } from '../../results/read-journal.ts';
import { groupBy } from '../../utils/group-by.ts';
import type { ServedRequest } from '../recording/call-recorder.ts';

/** With fewer adds, two sums are too often equal by chance. */
const MIN_ADDS = 10;

interface Counter {
  /** The last value that each node returned. */
  finals: [node: string, value: unknown][];
  adds: ServedRequest[];
  /** The messages between nodes, and each delivery of one. */
  sent: SendLine[];
  delivered: (SendLine & { at: Nanoseconds })[];
  formatTime: (time: Nanoseconds) => string;
}

const sum = (numbers: unknown[]) => numbers.reduce<number>((total, n) => total + Number(n), 0);
const sumAdds = (adds: ServedRequest[], node?: string) =>
  sum(adds.map((add) => ((node ?? add.node) === add.node ? add.body.delta : 0)));

/** Explains the wrong sum of nodes that message each other, by equations that hold at every node. */
export function describeReplicatedSum(
  requests: readonly ServedRequest[],
  journal: Iterable<JournalLine>,
  formatTime: Counter['formatTime'],
): string[] {
  const adds = requests.filter(({ body }) => body.type === 'add' && 'delta' in body);
  if (adds.length < MIN_ADDS || adds.some(({ reply }) => reply?.type !== 'add_ok')) return [];
  const reads = requests.filter(({ reply }) => reply?.type === 'read_ok');
  const finals = [...new Map(reads.map(({ node, reply }) => [node, reply!.value]))];
  const nodes = new Set(requests.map(({ node }) => node));
  const [sent, delivered] = [new Map<number, SendLine>(), [] as Counter['delivered']];
  for (const line of journal) {
    if (line.type === 'recv' && sent.has(line.id))
      delivered.push({ ...sent.get(line.id)!, at: line.time });
    if (line.type === 'send' && nodes.has(line.src) && nodes.has(line.dest))
      sent.set(line.id, line);
  }
  const wrong = finals.find(([, value]) => value !== sumAdds(adds))?.[0];
  if (!wrong || finals.length < nodes.size || sent.size === 0) return [];
  const positive = adds.filter(({ body }) => Number(body.delta) > 0);
  if (finals.every(([node, value]) => value === sumAdds(adds, node)))
    return ["Each node's final value equals the sum of the adds that clients sent to that node."];
  if (finals.every(([, value]) => value === sumAdds(positive)))
    return ["Each node's final value equals the sum of the positive adds."];
  const counter = { finals, adds, sent: [...sent.values()], delivered, formatTime };
  return describeDeltas(counter, wrong) ?? describeEntries(counter) ?? [];
}

/** Finds a field whose every delivery is part of the receiver's final value. */
function describeDeltas({ finals, adds, sent, delivered }: Counter, wrong: string) {
  for (const [type, group] of groupBy(delivered, ({ body }) => body.type)) {
    const total = (node: string, field: string) =>
      sum(group.map(({ dest, body }) => (dest === node ? body[field] : 0)));
    const field = Object.keys(group[0]!.body).find((name) =>
      finals.every(([node, value]) => value === sumAdds(adds, node) + total(node, name)),
    );
    if (!field) continue;
    const arrived = new Set(delivered.map(({ id }) => id));
    const lost = sent.filter(({ id }) => !arrived.has(id));
    const inbound = group.filter(({ dest }) => dest === wrong);
    const others = adds.filter(({ node }) => node !== wrong);
    const dropped = lost.filter(({ dest, body }) => dest === wrong && body.type === type).length;
    const replies = lost.filter(({ src, body }) => src === wrong && isReply(body)).length;
    const copies = inbound.length - new Set(inbound.map(({ id }) => id)).size;
    const faults = ` The network duplicated ${copies} of them, and lost ${dropped} more.`;
    const unacknowledged = ` It lost ${replies} of ${wrong}'s replies, so messages that arrived looked lost.`;
    return [
      `Each node's final value equals its own adds plus the ${quote(field)} of every ${quote(type)} message that it received.`,
      `${wrong} received ${inbound.length} that total ${total(wrong, field)}, but the other nodes had ${others.length} adds that total ${sumAdds(others)}.${copies + dropped + replies > 0 ? faults : ''}${replies > 0 ? unacknowledged : ''}`,
    ];
  }
  return undefined;
}

/** Finds a field with a count for each node, whose sum is the sender's final value. */
function describeEntries({ finals, adds, sent, delivered, formatTime }: Counter) {
  for (const field of new Set(sent.flatMap(({ body }) => Object.keys(body)))) {
    const read = (line?: SendLine): Record<string, unknown> => Object(line?.body[field]);
    const last = (id: string) => read(sent.findLast(({ src, body }) => src === id && body[field]));
    if (finals.some(([id, n]) => !(id in last(id)) || sum(Object.values(last(id))) !== n)) continue;
    const pairs = finals.flatMap(([a]) => finals.map(([b]) => [a, b, last(a)[b] ?? 0] as const));
    const wrong = pairs.filter(([, owner, count]) => count !== sumAdds(adds, owner));
    if (wrong.length === 0) continue;
    const [node, owner, final] = wrong.find(([a, b]) => a === b) ?? wrong[0]!;
    const fact = `Each node's final value equals the sum of the ${quote(field)} that it last sent. ${node} last sent ${quote(final)} for ${owner}, but the adds at ${owner} total ${sumAdds(adds, owner)}.`;
    const inbound = delivered.filter(({ dest }) => dest === node);
    for (const line of sent.filter(({ src }) => src === node && src === owner)) {
      const before = adds.filter((add) => add.node === node && add.arrivedAt <= line.time);
      const [count, since] = [read(line)[node], before.at(-1)?.repliedAt ?? Infinity];
      if (count === undefined || count === sumAdds(before)) continue;
      const source = inbound.find(
        (m) => m.at > since && m.at < line.time && read(m)[node] === count,
      );
      if (!source) continue;
      const change = `${node}'s adds totaled ${sumAdds(before)} at ${formatTime(since)}. Then ${source.src} sent it a count of ${quote(count)} for ${node}, and at ${formatTime(line.time)}, ${node} sent that count as its own.`;
      return [fact, change];
    }
    return [fact];
  }
  return undefined;
}
