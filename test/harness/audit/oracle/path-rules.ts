import { type Facts, isClient, isNode, type Message, sum } from './facts.ts';
import { isAbout, rule, type Rule, toNodes } from './rule.ts';
import { countsAsDelivery, getAdd, getCarriers, getValues } from './set-facts.ts';

/** Matches a list such as `2 "push" messages from n1 and 1 "ack" message from n0`. */
const COUNTS = String.raw`(\d+ "\w+" messages?(?:(?: from |, | and )(?:\d+ "\w+" messages?|\d+ more(?: types)?|n\d+|clients|a client))*)`;

/** Returns whether such a list accounts for exactly these messages. */
function counts(text: string, messages: Message[]): boolean {
  const groups = [
    ...text.matchAll(
      /(\d+) "(\w+)" messages?(?: from (.+?))?(?=(?:,| and) \d+ (?:"|more types)|$)/g,
    ),
  ];
  const types = new Set(messages.map(({ body }) => body.type));
  const moreTypes = Number(/(\d+) more types/.exec(text)?.[1] ?? 0);
  return (
    groups.length + moreTypes === types.size &&
    groups.every(([, count, type, senders]) => {
      const group = messages.filter(({ body }) => body.type === type);
      const real = new Set(group.map(({ src }) => (isClient(src) ? 'client' : src)));
      const named = senders?.match(/n\d+|client/g) ?? [];
      const more = Number(/(\d+) more/.exec(senders ?? '')?.[1] ?? 0);
      const isNamed = named.every((id) => real.has(id)) && named.length + more === real.size;
      return group.length === Number(count) && (senders === undefined || isNamed);
    })
  );
}

/** Returns the first time from `time` on at which no partition cuts a link. */
export function findHealing(facts: Facts, src: string, dest: string, time: number): number {
  const cut = facts.faults.find(
    ({ cuts, from, to }) => cuts?.[dest]?.includes(src) && from <= time && time < to,
  );
  return cut ? findHealing(facts, src, dest, cut.to) : time;
}

/** Returns the messages that count as deliveries of a value to a node, whether or not they arrived. */
export const getListings = (facts: Facts, value: unknown, node: string): Message[] => {
  const carriers = getCarriers(facts, value, node);
  return facts.messages.filter(
    (message) =>
      carriers.includes(message) ||
      (message.dest === node &&
        message.body.have?.includes(value) &&
        countsAsDelivery(facts, message)),
  );
};

/** Returns the message that first brought a value to a node. */
export const findFirstDelivery = (facts: Facts, value: unknown, node: string) =>
  getListings(facts, value, node)
    .filter(({ arrivals }) => arrivals.length > 0)
    .toSorted((a, b) => a.arrivalIndex - b.arrivalIndex)[0];

/** The statements about what a node did with a value. */
export const PATH_RULES: Rule[] = [
  rule(
    `NODE (returned|acknowledged) value NUMBER at TIME, but its reads from TIME on did not include the value\\. In between, it received (?:only reads|${COUNTS})`,
    ({ facts }, node, verb, text, from, to, received = '') => {
      const value = Number(text);
      const reads = facts.reads.filter((read) => read.node === node);
      const adds = facts.adds.filter(
        (add) => add.node === node && add.input === value && add.outcome === 'ok',
      );
      const starts =
        verb === 'returned'
          ? reads.filter(({ result }) => result.includes(value)).map(({ start }) => start)
          : adds.map(({ end }) => end);
      const ends = reads.map(({ end }) => end).filter((end) => isAbout(to, end));
      const isPeriod = (start: number, end: number) =>
        start <= end &&
        !reads.some((read) => read.end > end && read.result.includes(value)) &&
        reads.some((read) => read.end === end && !read.result.includes(value)) &&
        !facts.getRestarts(node).some(({ sentAt }) => start < sentAt && sentAt < end) &&
        counts(
          received,
          facts.messages.filter(
            ({ dest, body, arrivals }) =>
              dest === node &&
              body.type !== 'read' &&
              arrivals.some((at) => at > start + 5e-7 && at < end + 5e-7),
          ),
        );
      return starts.some(
        (start) => isAbout(from, start) && ends.some((end) => isPeriod(start, end)),
      );
    },
  ),
  rule(
    'The last read from NODE returned values that nobody added, such as (null|"\\d+")',
    ({ facts }, node, text) =>
      !getValues(facts).includes(JSON.parse(text)) &&
      facts.getLastReads(node).some(({ result }) => result.includes(JSON.parse(text))),
  ),
  rule(
    'All NUMBER "(\\w+)" messages between nodes had the same body: (\\{\\S*\\})',
    ({ facts }, count, type, text) => {
      const sent = facts.messages.filter(
        ({ src, dest, body }) => isNode(src) && isNode(dest) && body.type === type,
      );
      const expected = JSON.stringify({ type, ...JSON.parse(text) });
      return (
        sent.length === Number(count) && sent.every(({ body }) => JSON.stringify(body) === expected)
      );
    },
  ),
  rule(
    `NODE received value NUMBER in ${COUNTS}, at (\\d+\\.\\d+ s(?:(?:, | and )(?:\\d+\\.\\d+ s|\\d+ more))*)`,
    ({ facts }, node, value, text, list) => {
      const listings = getListings(facts, Number(value), node);
      // A list that only announces values may or may not count.
      return [getCarriers(facts, Number(value), node), listings].some((messages) => {
        const delivered = messages.filter(({ arrivals }) => arrivals.length > 0);
        const times = delivered.flatMap(({ arrivals }) => arrivals).toSorted((a, b) => a - b);
        const listed = list.match(/\d+\.\d+/g)!;
        return (
          counts(text, delivered) &&
          listed.length + Number(/(\d+) more/.exec(list)?.[1] ?? 0) === times.length &&
          listed.every((time, index) => isAbout(time, times[index]!))
        );
      });
    },
  ),
  rule(
    'The slowest value, NUMBER, reached NODE in NUMBER hops?: (?:client → (?=n\\d+ \\())?(n\\d+(?: \\(\\d+ ms\\))?(?: → n\\d+ \\(\\d+ ms\\))+)\\. It spent NUMBER ms of that time waiting at nodes',
    ({ facts }, text, last, hopCount, path, waitMs) => {
      const value = Number(text);
      const add = getAdd(facts, value);
      const nodes = toNodes(path);
      const delays = [...path.matchAll(/→ n\d+ \((\d+) ms/g)].map(([, ms]) => ms!);
      const requestMs = /^n\d+ \((\d+)/.exec(path)?.[1] ?? '0';
      const allDelays = getValues(facts).flatMap((other) =>
        facts.nodes.flatMap((node) => {
          const at = findFirstDelivery(facts, other, node)?.arrivals[0];
          return at === undefined
            ? []
            : facts.getHandlingTime(node, at) - getAdd(facts, other).start;
        }),
      );
      const longest = Math.max(...allDelays) * 1000;
      const flights = nodes.map((node) => {
        const { sentAt, arrivals: times } = findFirstDelivery(facts, value, node)!;
        return (times[0]! - sentAt) * 1000;
      });
      const getDelays = (node: string, sender?: string) =>
        getListings(facts, value, node)
          .filter(({ src }) => (sender ?? src) === src)
          .flatMap(({ arrivals }) =>
            arrivals.map((at) => (facts.getHandlingTime(node, at) - add.start) * 1000),
          );
      return (
        isAbout(delays.at(-1)!, longest) &&
        isAbout(requestMs, flights[0]!) &&
        isAbout(waitMs, longest - sum(flights)) &&
        String([nodes[0], nodes.at(-1), delays.length]) === String([add.node, last, hopCount]) &&
        delays.every((ms, index) => {
          const node = nodes[index + 1]!;
          const first = Math.min(...getDelays(node));
          return isAbout(ms, first) && getDelays(node, nodes[index]).includes(first);
        }) &&
        facts.nodes.every((node) => Math.min(...getDelays(node)) < Number(delays.at(-1)) + 1)
      );
    },
  ),
];
