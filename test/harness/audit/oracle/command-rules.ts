import { type Facts, isClient, type Message, sum } from './facts.ts';
import { findFirstDelivery } from './path-rules.ts';
import { isAbout, rule, type Rule, toNodes } from './rule.ts';
import { getMissingValues, getStaleness, getValues } from './set-facts.ts';

const getServerMessages = ({ messages }: Facts) =>
  messages.filter(({ src, dest }) => !isClient(src) && !isClient(dest));

const getMessageRate = (facts: Facts) => getServerMessages(facts).length / facts.operations.length;

const getFirstDeliveries = (facts: Facts) =>
  getValues(facts).flatMap((value) =>
    facts.nodes.map((node) => findFirstDelivery(facts, value, node)),
  );

const SHARE = '(\\d+ \\([\\d.]+ %\\))';

/** Checks a count and its percentage, such as `3 (7.5 %)`. Only all messages count as 100 %. */
function isShare(facts: Facts, text: string, matches: (message: Message) => boolean): boolean {
  const [count, percent] = text.match(/[\d.]+/g)!;
  const messages = getServerMessages(facts);
  const { length } = messages.filter(matches);
  const share = length < messages.length ? Math.min(99.9, (100 * length) / messages.length) : 100;
  return Number(count) === length && isAbout(percent!, share);
}

/** Checks a quantile of the times until all reads had a value. A missing value has no such time. */
function isLatency(facts: Facts, share: number, ms: string): boolean {
  const times = getValues(facts)
    .filter((value) => facts.reads.at(-1)?.result.includes(value))
    .map((value) => getStaleness(facts, value))
    .toSorted((a, b) => a - b);
  const time = times[Math.floor(times.length * share)] ?? times.at(-1)!;
  return getMissingValues(facts).certain.length === 0 && Math.abs(Number(ms) - time) <= 1;
}

/**
 * Checks the kinds of messages that delivered nothing new. A `pull` only names values, which the
 * run need not reveal, so it can count either way.
 */
function isSplit(text: string, messages: Message[]): boolean {
  const getCount = (noun: string) => Number(new RegExp(`(\\d+) ${noun}`).exec(text)?.[1] ?? 0);
  const [replies, repeats, empty, undelivered] = [
    'repl',
    'messages? with known',
    'messages? without',
    'undel',
  ].map(getCount);
  const others = messages.filter(({ body }) => body.in_reply_to === undefined);
  const isBetween = (count: number, hasArrived: boolean) => {
    const bodies = others.flatMap(({ body, arrivals }) =>
      arrivals.length > 0 === hasArrived ? body : [],
    );
    const least = bodies.filter(({ values, acked }) => (values ?? acked)?.length).length;
    return count >= least && count <= least + bodies.filter(({ have }) => have?.length).length;
  };
  return (
    replies === messages.length - others.length &&
    sum([repeats!, empty!, undelivered!]) === others.length &&
    isBetween(repeats!, true) &&
    isBetween(undelivered!, false)
  );
}

/** Finds the requests whose values were all in requests that got their reply only later. */
function findEarlyRetries(facts: Facts) {
  const messages = getServerMessages(facts);
  return messages.flatMap(({ src, dest, body, sentAt }, index) => {
    if (body.type !== 'push') return [];
    const copies = body.values.map((value: unknown) => {
      const copy = messages
        .slice(0, index)
        .findLast(
          (item) => item.src === src && item.dest === dest && item.body.values?.includes(value),
        );
      const reply = messages.find(
        (item) =>
          copy &&
          item.src === dest &&
          item.dest === src &&
          item.body.in_reply_to === copy.body.msg_id,
      );
      return reply
        ? { wait: sentAt - copy!.sentAt, roundTrip: reply.arrivals[0]! - copy!.sentAt }
        : {};
    });
    return copies.every(({ wait, roundTrip }: any) => wait > 0 && wait < roundTrip)
      ? copies[0]
      : [];
  });
}

const UNIT = '(?: ms)?';

/** The lines that `challenge` prints after a test. */
export const CHALLENGE_RULES: Rule[] = [
  rule(
    `(median latency|maximum latency|messages per operation): NUMBER${UNIT}(?:, which is (over|at) the limit)? \\(target: below NUMBER${UNIT}\\)`,
    ({ facts }, metric, value, missed, limit) => {
      const isCompared = missed ? Number(value) >= Number(limit) : Number(value) <= Number(limit);
      if (metric.startsWith('messages')) return isCompared && isAbout(value, getMessageRate(facts));
      return isCompared && isLatency(facts, metric.startsWith('median') ? 0.5 : 1, value);
    },
  ),
  rule(
    '(?:median|maximum) latency: not measured \\(target: below \\d+ ms\\)',
    ({ summary }) => !/^ *staleness /m.test(summary) || /missing on some/.test(summary),
  ),
  rule(
    `Of NUMBER messages, ${SHARE} delivered no value that was new to the receiver(?:: TEXT)?`,
    ({ facts }, total, share, split = '') => {
      const useful = new Set(getFirstDeliveries(facts));
      const kinds = getServerMessages(facts).flatMap((item) => (useful.has(item) ? [] : [item]));
      return (
        isSplit(split, kinds) &&
        Number(total) === getServerMessages(facts).length &&
        isShare(facts, share, (message) => !useful.has(message))
      );
    },
  ),
  rule(
    'NUMBER requests? (?:was|were) sent again before the reply could arrive: the median wait was NUMBER ms, but the reply took NUMBER ms\\. Check how long the nodes wait before they retry',
    ({ facts }, count, waitMs, roundTripMs) => {
      const retries = findEarlyRetries(facts);
      const isMedian = (text: string, times: number[]) =>
        isAbout(text, times.toSorted((a, b) => a - b)[times.length >> 1]! * 1000);
      return (
        Number(count) === retries.length &&
        isMedian(
          waitMs,
          retries.map(({ wait }) => wait),
        ) &&
        isMedian(
          roundTripMs,
          retries.map(({ roundTrip }) => roundTrip),
        )
      );
    },
  ),
  rule(
    `${SHARE} (?:was|were) sent after every value had reached every node, at TIME`,
    ({ facts }, share, time) => {
      const deliveries = getFirstDeliveries(facts);
      if (deliveries.includes(undefined)) return false;
      const last = deliveries.toSorted((a, b) => b!.arrivalIndex - a!.arrivalIndex)[0]!;
      return (
        isAbout(time, last.arrivals[0]!) &&
        isShare(facts, share, ({ sendIndex }) => sendIndex > last.arrivalIndex)
      );
    },
  ),
  rule('Messages by type: TEXT', ({ facts }, text) => {
    const types = getServerMessages(facts).map(({ body }) => body.type);
    const listed = [...text.matchAll(/(\d+) "(\w+)"/g)];
    return (
      listed.length === Math.min(4, new Set(types).size) &&
      listed.every(
        ([, count, type]) => types.filter((other) => other === type).length === Number(count),
      )
    );
  }),
  rule('Busiest senders: TEXT', ({ facts }, text) => {
    const named = [...text.matchAll(new RegExp(`(n\\d+) with ${SHARE}`, 'g'))];
    const countFrom = (node: string) =>
      getServerMessages(facts).filter(({ src }) => src === node).length;
    const least = Math.min(...named.map(([, node]) => countFrom(node!)));
    return (
      named.every(([, node, share]) => isShare(facts, share!, ({ src }) => src === node)) &&
      facts.nodes.every((node) => toNodes(text).includes(node) || countFrom(node) <= least)
    );
  }),
  rule(
    'No final read succeeded, so the test does not show that the nodes meet the goal',
    ({ facts }) => facts.finalReads.length === 0,
  ),
  rule('Warning: the challenge passed, but --strict would fail on this finding: TEXT', (context) =>
    context.summary.includes('This alone does not fail the test'),
  ),
  rule(
    'The challenge passed',
    ({ facts, summary }) => summary.startsWith('VALID') && facts.finalReads.length > 0,
  ),
];

/** The summary of `explore`, for a search that consists of this run. */
export const EXPLORE_RULES: Rule[] = [
  rule('seeds NUMBER', ({ facts }, seed) => Number(seed) === facts.transcript.options.seed),
  rule('1, \\d+ per minute: NUMBER valid, NUMBER invalid, NUMBER unknown', (context, ...counts) => {
    const numbers = counts.map(Number);
    const isMissing = context.facts.isSet && getMissingValues(context.facts).certain.length > 0;
    return sum(numbers) === 1 && !(numbers[0] && isMissing);
  }),
  rule('NUMBER ms until every read returned the value, with seed \\d+', ({ facts }, ms) =>
    isLatency(facts, 1, ms),
  ),
  rule('NUMBER messages per operation, with seed \\d+', ({ facts }, rate) =>
    isAbout(rate, getMessageRate(facts)),
  ),
];

/** Checks one `stderr` row: each node that it credits logged those lines, and the last one last. */
export function isTrueOfLogs(logs: Record<string, string>, [heading, ...lines]: string[]): boolean {
  const [, credited, similar] =
    /^last lines from ([n\d, ]+?)(?: \(similar lines from ([n\d, ]+)\))?:$/.exec(heading!) ?? [];
  const logged = (node: string, change = (text: string) => text) => {
    const log = new Set((logs[node] ?? '').split('\n').map((line) => change(line.trim())));
    return lines.every((line) => log.has(change(line)));
  };
  return (
    credited !== undefined &&
    toNodes(credited).every((node) => logged(node) && logs[node]!.trim().endsWith(lines.at(-1)!)) &&
    toNodes(similar).every((node) => logged(node, (text) => text.replaceAll(/\d/g, '')))
  );
}
