import { distinct, type Facts, type Fault, isClient, isNode, sum } from './facts.ts';
import { isAbout, isSameSet, rule, type Rule, toNodes } from './rule.ts';

const count = <T>(items: T[], matches: (item: T) => unknown) => items.filter(matches).length;

const getServerMessages = ({ messages }: Facts) =>
  messages.filter(({ src, dest }) => !isClient(src) && !isClient(dest));

function isSize(text: string, unit: string, bytes: number): boolean {
  return Math.abs(Number(text) * { B: 1, kB: 1e3, MB: 1e6 }[unit]! - bytes) <= bytes * 0.005;
}

function describesFault({ nodes, cuts, probability }: Fault, text: string): boolean {
  if (nodes) return text === `nodes ${nodes.join(' ')}` || isSameSet(nodes, toNodes(text));
  if (!cuts) return text.startsWith(`probability ${probability}`);
  const links = text.split('; ').flatMap((clause) => {
    const [left, right] = clause.split(/ partitioned from | cannot receive from /).map(toNodes);
    const pairs = left!.flatMap((a) => right!.map((b) => [a, b]));
    const isMutual = clause.includes('partitioned');
    return [...pairs, ...(isMutual ? pairs.map((pair) => pair.toReversed()) : [])].map(String);
  });
  const real = Object.entries(cuts).flatMap(([a, senders]) => senders.map((b) => `${a},${b}`));
  return text.endsWith('…') ? links.every((link) => real.includes(link)) : isSameSet(links, real);
}

/**
 * Returns the least and the most effects that the faults of a kind had. The journal doesn't say
 * which of several faults dropped a message, or whether a node was active.
 */
function countEffects(facts: Facts, kind: string): [number, number] {
  const faults = facts.faults.filter((fault) => fault.kind === kind);
  const messages = getServerMessages(facts);
  if (kind === 'kill') return [0, sum(facts.nodes.map((node) => facts.getKills(node).length))];
  if (kind === 'pause') return [0, sum(faults.map(({ nodes }) => nodes!.length))];
  if (kind === 'duplicate') {
    const extra = sum(messages.map(({ arrivals }) => Math.max(0, arrivals.length - 1)));
    return [extra, count(messages, ({ sentAt }) => faults.some(({ from }) => from <= sentAt))];
  }
  const latency = facts.transcript.options.latency / 1000;
  const countDropped = (margin: number) =>
    count(messages, ({ src, dest, sentAt, arrivals }) => {
      const isActive = ({ from, to, cuts }: Fault) =>
        (cuts ? cuts[dest]?.includes(src) : true) &&
        sentAt >= from - margin &&
        sentAt <= to + margin;
      return arrivals.length === 0 && faults.some(isActive);
    });
  const isAlone = faults.length === facts.faults.length;
  // If the run ends during a fault, some messages are still in flight.
  const isOver = faults.every(({ to }) => to < facts.messages.at(-1)!.sentAt);
  return [isAlone && isOver ? countDropped(-latency - 1e-3) : 0, countDropped(latency + 1e-3)];
}

const KIND_BY_EFFECT: Record<string, string> = {
  'dropped by partitions': 'partition',
  'dropped by one-way partitions': 'one-way',
  'dropped at random': 'loss',
  'killed while active': 'kill',
  'paused while active': 'pause',
  duplicated: 'duplicate',
};

const getReaders = (facts: Facts) => distinct(facts.finalReads.map(({ node }) => node));

/** A client can retry its final read, so only its last attempt counts. */
function getFailedReads({ operations }: Facts) {
  const attempts = operations.filter(({ isFinal }) => isFinal);
  return attempts.filter(
    (read) =>
      read === attempts.findLast(({ worker }) => worker === read.worker) &&
      !attempts.some(({ worker, outcome }) => worker === read.worker && outcome === 'ok'),
  );
}

/** Advice and definitions, which state no fact about the run. */
const ADVICE = [
  'This alone does not fail the test',
  'This affects only the Maelstrom verdict, not the strict verdict',
  'If the nodes only need more time, raise --quiet-time',
  'The test does not show that the nodes work while a fault lasts',
  'JSON object keys are always strings, so numbers that are used as keys become strings',
  'Run the test again to partition different links at different times',
  'This is expected for unique IDs, for example, or for a counter stored in a service',
  'Check whether a node applies an add both locally and on receipt, or adds a total that already includes it',
  'Use --time-limit \\d+ --nemesis-interval \\d+',
  'Check that a restarted node has a client, and stays up until its next operation',
  'Check whether the handler sleeps, waits for a lock, swallows an error, or returns without replying',
  'Check that its \\w+ handler sends a reply',
  'Without --disk, restarted nodes do not count',
  '.*maelstate test -w .*',
  'at .*faulty-node.*',
  'Check that nodes replicate their writes',
  'Check how n\\d+ handles that message',
  'A client waits \\d+ s for a node that was down',
  '\\d+ more findings? in the report',
  'and \\d+ more( in schedule.json)?',
];

/** The statements that all workloads share. */
export const SHARED_RULES: Rule[] = [
  ...ADVICE.map((text) => rule(text)),
  rule(
    '(?:VALID|INVALID|UNKNOWN)  (\\S+): NUMBER nodes, NUMBER s, NUMBER operations per second',
    ({ facts }, ...parts) => {
      const { workload, nodeCount, timeLimit, rate } = facts.transcript.options;
      return String(parts) === String([workload, nodeCount, timeLimit, rate]);
    },
  ),
  rule(
    'NUMBER (?:total|finished): NUMBER ok, NUMBER failed, NUMBER indeterminate; NUMBER % availability(?:, counting the unfinished ones)?',
    ({ facts: { operations } }, total, ok, failed, unknown, percent) => {
      const counts = ['ok', 'fail', 'info'].map((type) =>
        count(operations, ({ outcome }) => outcome === type),
      );
      const isShare = isAbout(percent, (100 * counts[0]!) / operations.length);
      return isShare && String([total, ok, failed, unknown]) === String([sum(counts), ...counts]);
    },
  ),
  rule('(n\\d+: \\d+ \\w+ requests?(?:[^.]*))', ({ facts }, text) => {
    const claimed = text
      .split('; ')
      .flatMap((clause) =>
        [...clause.matchAll(/(\d+) (\w+) request/g)].flatMap(([, times, f]) =>
          Array(Number(times)).fill(`${toNodes(clause)[0]} ${f}`),
        ),
      );
    const timeouts = facts.operations.filter(({ error }) => error === 'net-timeout');
    return (
      String(claimed.toSorted()) ===
      String(timeouts.map(({ node, f }) => `${node} ${f}`).toSorted())
    );
  }),
  rule(
    'NUMBER between nodes(?: and NUMBER with services)? \\(NUMBER per operation\\); NUMBER with clients',
    ({ facts }, nodes, services = '0', perOperation, clients) => {
      const messages = getServerMessages(facts);
      return (
        Number(nodes) === count(messages, ({ src, dest }) => isNode(src) && isNode(dest)) &&
        Number(nodes) + Number(services) === messages.length &&
        Number(clients) === facts.messages.length - messages.length &&
        isAbout(perOperation, messages.length / facts.operations.length)
      );
    },
  ),
  rule(
    'NUMBER (\\w+) between nodes(?: and with services)? \\(NUMBER (\\w+) per operation\\)',
    ({ facts }, total, unit, each, eachUnit) => {
      const bytes = sum(getServerMessages(facts).map(({ body }) => JSON.stringify(body).length));
      return isSize(total, unit, bytes) && isSize(each, eachUnit, bytes / facts.operations.length);
    },
  ),
  rule('NUMBER (?:operations|ids) per second', ({ facts }, rate) => {
    const { timeLimit } = facts.transcript.options;
    // An operation can end at the very instant of the time limit.
    const least = count(facts.operations, ({ end }) => end < timeLimit);
    const most = count(facts.operations, ({ end }) => end <= timeLimit);
    return Number(rate) >= least / timeLimit - 0.051 && Number(rate) <= most / timeLimit + 0.051;
  }),
  rule('NUMBER (?:– +NUMBER s|s onward) +(\\S+) +TEXT', ({ facts }, from, to, kind, text) =>
    facts.faults.some(
      (fault) =>
        fault.kind === kind &&
        isAbout(from, fault.from) &&
        (to === undefined ? fault.to === Infinity : isAbout(to, fault.to)) &&
        describesFault(fault, text),
    ),
  ),
  rule(
    '(?:Fault effects: )?(\\d+ (?:message|node)s? (?:dropped|killed|paused|dup)[^.]*)',
    ({ facts }, text) =>
      text.split(', ').every((clause) => {
        const [, times, effect] = /^(\d+) \w+ (.*)/.exec(clause)!;
        const [least, most] = countEffects(facts, KIND_BY_EFFECT[effect!]!);
        return least <= Number(times) && Number(times) <= most;
      }),
  ),
  rule(
    '(?:Some faults had no effect, so this test does not show whether the nodes tolerate them: )?(fault [^.]+)',
    ({ facts }, text) =>
      text.split(', ').every((fault) => countEffects(facts, fault.replace('fault ', ''))[0] === 0),
  ),
  rule(
    'Some faults had no effect, so this test does not show whether the nodes tolerate them',
    ({ facts }) => facts.transcript.schedule.some(({ kind }) => countEffects(facts, kind)[0] === 0),
  ),
  rule(
    'Maelstrom accepts this history',
    ({ facts }) => facts.transcript.results['valid?'] === true,
  ),
  rule('No partition dropped a message', ({ facts }) => countEffects(facts, 'partition')[0] === 0),
  rule('The faults had no effect', ({ facts }) =>
    facts.faults.every(({ kind }) => countEffects(facts, kind)[0] === 0),
  ),
  rule(
    'The nodes sent no messages to each other(?:, so a partition could not affect them)?',
    ({ facts }) => !facts.messages.some(({ src, dest }) => isNode(src) && isNode(dest)),
  ),
  rule(
    'Final reads failed, so their nodes were not checked',
    ({ facts }) => getFailedReads(facts).length > 0,
  ),
  rule(
    'The nodes sent no messages to each other or to a service',
    ({ facts }) => getServerMessages(facts).length === 0,
  ),
  rule('No final read (?:succeeded|returned a sum)', ({ facts }) => facts.finalReads.length === 0),
  rule(
    'Final reads succeeded on only NUMBER of NUMBER nodes',
    ({ facts }, part, all) =>
      String([part, all]) === String([getReaders(facts).length, facts.nodes.length]),
  ),
  rule('NUMBER of NUMBER final reads failed', ({ facts }, part, all) => {
    const { length } = getFailedReads(facts);
    return String([part, all]) === String([length, length + facts.finalReads.length]);
  }),
  rule(
    '(?:Final reads failed, so (?:they show nothing about their nodes|their nodes were not checked) )?at NODES',
    ({ facts, label }, nodes) => {
      const failed = getFailedReads(facts).map(({ node }) => node);
      if (label === 'failed final read') return isSameSet(toNodes(nodes), failed);
      return toNodes(nodes).every((node) =>
        facts.operations.some((operation) => operation.node === node && operation.outcome !== 'ok'),
      );
    },
  ),
  rule(
    'In this test, no restarted node received a client request before the time limit, so bugs in recovery can go unnoticed',
    ({ facts }) =>
      !facts.messages.some(
        ({ src, dest, body, arrivals: [at] }) =>
          isClient(src) &&
          !['init', 'topology'].includes(body.type) &&
          facts.getRestarts(dest).some(({ sentAt }) => sentAt < at!) &&
          at! < facts.transcript.options.timeLimit,
      ),
  ),
];
