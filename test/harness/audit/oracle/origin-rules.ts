import { type Facts, isClient, type Message } from './facts.ts';
import { getListings } from './path-rules.ts';
import { type Context, isAbout, rule, type Rule, toNodes } from './rule.ts';
import { getAdd, getCarriers } from './set-facts.ts';

const ADDED = 'NODE got the value from a client at TIME';
const DELIVERY = '"(\\w+)" from (n\\d+|a client) at TIME';

function getValue({ line = '' }: Context): number {
  const [, unreached, unread] = /Value (\d+) never reached|included value (\d+)/.exec(line)!;
  return Number(unreached ?? unread);
}

/** Returns the value that the line is about, if it reached the node from a client at that time. */
function findValue(context: Context, node: string, time: string): number | undefined {
  const [{ facts }, value] = [context, getValue(context)];
  const request = getCarriers(facts, value, node).find(({ src }) => isClient(src))!;
  const isAdded = getAdd(facts, value).node === node && isAbout(time, request.arrivals[0]!);
  return isAdded ? value : undefined;
}

const getSends = (facts: Facts, value: number, node: string): Message[] =>
  facts.nodes
    .flatMap((dest) => (dest === node ? [] : getListings(facts, value, dest)))
    .filter(({ src }) => src === node)
    .toSorted((a, b) => a.sendIndex - b.sendIndex);

/** Lists every delivery to a node in journal order, including duplicates. */
function getDeliveries({ transcript: { journal, loadBeganAt } }: Facts, node: string) {
  const sent = new Map(journal.filter(({ dest }) => dest === node).map((line) => [line.id, line]));
  return journal.flatMap(({ type, id, time }, index) =>
    type === 'recv' && sent.has(id)
      ? { ...sent.get(id), index, at: (time - loadBeganAt) / 1e9 }
      : [],
  );
}

const isDelivery = (delivery: any, [type, src, time]: string[]) =>
  delivery?.body.type === type &&
  (isClient(delivery.src) ? 'a client' : delivery.src) === src &&
  isAbout(time!, delivery.at);

/** The statements about the nodes that had a missing value. */
export const ORIGIN_RULES: Rule[] = [
  rule('NODES(?: and \\d+ more)? received it, and never sent it to any node', (context, nodes) => {
    const [{ facts }, value] = [context, getValue(context)];
    return toNodes(nodes).every(
      (node) =>
        getListings(facts, value, node).some(({ arrivals }) => arrivals.length > 0) &&
        getSends(facts, value, node).length === 0,
    );
  }),
  rule(
    'NODE later sent other values to NODE, (including repeats|without repeating any)',
    (context, src, dest, ending) => {
      const [{ facts }, value] = [context, getValue(context)];
      const onLink = (item: unknown) => getListings(facts, item, dest).filter((m) => m.src === src);
      const arrivals = [
        ...getCarriers(facts, value, src),
        ...getListings(facts, value, src),
      ].flatMap((m) => m.arrivals);
      const since =
        onLink(value).at(-1)?.sentAt ?? facts.getHandlingTime(src, Math.min(...arrivals));
      const later = facts.adds
        .map(({ input }) => onLink(input))
        .filter((sends) => sends.some(({ sentAt }) => sentAt > since));
      return (
        later.length > 0 &&
        later.some(({ length }) => length > 1) === (ending === 'including repeats')
      );
    },
  ),
  rule(`${ADDED}, and never sent it to another node`, (context, node, time) => {
    const value = findValue(context, node, time);
    return value !== undefined && getSends(context.facts, value, node).length === 0;
  }),
  rule(
    `(?:${ADDED}, and|NODE) sent it in ("[^:]+) messages: ([^.]+)(?:\\. It never sent the value again after TIME)?(?:\\. After that, ${DELIVERY} listed the value)?`,
    (context, origin, time, relay, types, list, lastTime, ...parts) => {
      const [{ facts }, node] = [context, origin ?? relay];
      const value = origin ? findValue(context, node, time) : getValue(context);
      if (value === undefined) return false;
      const sends = getSends(facts, value, node).filter(({ body }) => types.includes(body.type));
      const claimed = list.split('; ').flatMap((clause) => {
        const count = clause.startsWith('once') ? 1 : Number.parseInt(clause, 10);
        return toNodes(clause).flatMap((dest) => Array(count).fill(dest));
      });
      const last = sends.at(-1)!;
      const deliveries = getDeliveries(facts, node);
      const isMention = ({ index, body: { values, acked, have } }: any) =>
        index > last.sendIndex && [values, acked, have].flat().includes(value);
      return (
        String(claimed.toSorted()) === String(sends.map(({ dest }) => dest).toSorted()) &&
        (!lastTime || isAbout(lastTime, last.sentAt)) &&
        (!parts[0] || deliveries.filter(isMention).some((item) => isDelivery(item, parts)))
      );
    },
  ),
];
