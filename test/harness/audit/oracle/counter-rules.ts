import { distinct, type Facts, isClient, type Operation, sum } from './facts.ts';
import { isAbout, isSameSet, rule, type Rule, toNodes } from './rule.ts';

const getTotal = (adds: Operation[]) => sum(adds.map(({ input }) => input));
const getAcknowledged = ({ adds }: Facts) => adds.filter(({ outcome }) => outcome === 'ok');

/** Returns the sums that a node may return. Only its component's survivors must have kept their adds. */
export function getValidSums(facts: Facts, reader = 'n0'): number[] {
  const keeps = (node: string) =>
    facts.getComponent(reader).includes(node) && !facts.lasted.restarted.includes(node);
  let sums = [0];
  for (const { node, input, outcome } of facts.adds) {
    if (outcome === 'fail') continue;
    const added = sums.map((total) => total + input);
    sums = outcome === 'ok' && keeps(node) ? added : distinct([...sums, ...added]);
  }
  return sums;
}

const RANGES = '(-?\\d+(?:(?: to | or )(?:-?\\d+|…))*)';

function listsSums(text: string, sums: number[]): boolean {
  const listed = text.split(' or ').flatMap((range) => {
    const [low, high = low] = range.split(' to ').map(Number);
    return Array.from({ length: high! - low! + 1 }, (_, index) => low! + index);
  });
  return text.endsWith('…') ? listed.every((item) => sums.includes(item)) : isSameSet(listed, sums);
}

const findReads = (facts: Facts, value: string) =>
  facts.finalReads.filter(({ result }) => result === Number(value));
const getNodes = (reads: Operation[]) => distinct(reads.map(({ node }) => node));
const getWrongReads = (facts: Facts) =>
  facts.finalReads.filter(({ result }) => !getValidSums(facts).includes(result));
const returned = (facts: Facts, node: string, value: string) =>
  getNodes(findReads(facts, value)).includes(node);

/** Returns the writes that reached a service, in its order. */
const getWrites = ({ messages }: Facts) =>
  messages
    .filter(({ body, arrivals }) => body.type === 'write' && arrivals.length > 0)
    .toSorted((a, b) => a.arrivalIndex - b.arrivalIndex);

const isDoubled = (facts: Facts) =>
  getWrongReads(facts).some(({ result }) => getValidSums(facts).includes(result / 2));

/** A shortfall is stated as a fact only if it is exactly what some final read lacks. */
function explainsDifference(facts: Facts, total: string): boolean {
  const expected = getTotal(getAcknowledged(facts));
  return getWrongReads(facts).some(({ result }) => expected - result === Number(total));
}

const getOwnTotal = ({ adds }: Facts, node: string) =>
  getTotal(adds.filter((add) => add.node === node));
/** Returns a message once for each of its deliveries. */
const getReceived = ({ messages }: Facts, node: string, type: string) =>
  messages.flatMap((message) =>
    message.dest === node && message.body.type === type ? message.arrivals.map(() => message) : [],
  );

/** The statements about counters. */
export const COUNTER_RULES: Rule[] = [
  rule(
    "Each node's final value equals the sum of the adds that clients sent to that node",
    ({ facts }) =>
      facts.finalReads.every(({ node, result }) => result === getOwnTotal(facts, node)),
  ),
  rule("Each node's final value equals the sum of the positive adds", ({ facts }) =>
    facts.finalReads.every(
      ({ result }) => result === getTotal(facts.adds.filter(({ input }) => input > 0)),
    ),
  ),
  rule(
    `Each node's final value equals its own adds plus the "(\\w+)" of every "(\\w+)" message that it received`,
    ({ facts }, field, type) =>
      facts.finalReads.every(
        ({ node, result }) =>
          result ===
          getOwnTotal(facts, node) +
            sum(getReceived(facts, node, type).map(({ body }) => body[field])),
      ),
  ),
  rule(
    "NODE received NUMBER that total NUMBER, but the other nodes had NUMBER adds that total NUMBER(?:\\. The network duplicated NUMBER of them, and lost NUMBER more)?(?:\\. It lost NUMBER of n\\d+'s replies, so messages that arrived looked lost)?",
    ({ facts, summary }, node, ...claim) => {
      const [, field, type] = /plus the "(\w+)" of every "(\w+)"/.exec(summary)!;
      const received = getReceived(facts, node, type!);
      const others = facts.adds.filter((add) => add.node !== node);
      const lost = facts.messages.filter(
        ({ dest, arrivals }) => !isClient(dest) && arrivals.length === 0,
      );
      const actual = [
        received.length,
        sum(received.map(({ body }) => body[field!])),
        others.length,
        getTotal(others),
        received.length - distinct(received).length,
        lost.filter(({ dest, body }) => dest === node && body.type === type).length,
        lost.filter(({ src, body }) => src === node && 'in_reply_to' in body).length,
      ];
      return actual.every((number, index) => number === Number(claim[index] ?? 0));
    },
  ),
  rule(
    `Each node's final value equals the sum of the "(\\w+)" that it last sent\\. NODE last sent NUMBER for NODE, but the adds at n\\d+ total NUMBER`,
    ({ facts }, field, node, count, owner, total) => {
      const getLast = (id: string) =>
        facts.messages.findLast(({ src, body }) => src === id && body[field])!.body[field];
      return (
        facts.finalReads.every((read) => read.result === sum(Object.values(getLast(read.node)))) &&
        String([getLast(node)[owner] ?? 0, getOwnTotal(facts, owner)]) === String([count, total]) &&
        count !== total
      );
    },
  ),
  rule(
    "NODE's adds totaled NUMBER at TIME\\. Then NODE sent it a count of NUMBER for n\\d+, and at TIME, n\\d+ sent that count as its own",
    ({ facts }, node, total, since, sender, count, time) => {
      const listings = facts.messages.filter(({ body }) =>
        Object.values<any>(body).some((field) => field?.[node] === Number(count)),
      );
      const own = facts.adds.filter((add) => add.node === node);
      return (
        own.some(
          (add, index) =>
            isAbout(since, add.end) && getTotal(own.slice(0, index + 1)) === Number(total),
        ) &&
        listings.some(({ src, dest }) => src === sender && dest === node) &&
        listings.some(({ src, sentAt }) => src === node && isAbout(time, sentAt))
      );
    },
  ),
  rule(
    `(?:NODES|All NUMBER nodes|NUMBER of NUMBER final reads) returned a final value of NUMBER, but the expected sum is ${RANGES}`,
    ({ facts }, nodes, all, part, total, value, sums) => {
      const reads = findReads(facts, value);
      const isSubject = part
        ? String([part, total]) === String([reads.length, facts.finalReads.length])
        : isSameSet(getNodes(reads), all ? facts.nodes : toNodes(nodes));
      const valid = getValidSums(facts);
      return isSubject && listsSums(sums, valid) && !valid.includes(Number(value));
    },
  ),
  rule('Other final reads returned ([^.]+)', ({ facts }, text) =>
    text.split(', ').every((item) => returned(facts, item.split(' at ')[1]!, item.split(' ')[0]!)),
  ),
  rule('The result is exactly twice the expected sum', ({ facts }) => isDoubled(facts)),
  rule('The final read is exactly twice the expected sum', ({ facts }) => isDoubled(facts)),
  rule(`${RANGES} expected; final reads: ([^.]+)`, ({ facts }, sums, reads) => {
    const results = facts.finalReads.map(({ result }) => String(result));
    const listed = reads === 'none succeeded' ? [] : reads.split(', ');
    return (
      listsSums(sums, getValidSums(facts)) &&
      String(listed.toSorted()) === String(results.toSorted())
    );
  }),
  rule(
    '(?:[Ff]inal reads on (?:all NUMBER|NUMBER of \\d+) nodes|Every successful final read) returned a valid sum: ([^.]+)',
    ({ facts }, all, some, sums) =>
      getWrongReads(facts).length === 0 &&
      [undefined, String(getNodes(facts.finalReads).length)].includes(all ?? some) &&
      isSameSet(
        sums.split(' or ').map(Number),
        facts.finalReads.map(({ result }) => result),
      ),
  ),
  rule(
    'Nodes overwrote values that had changed since they read them\\. Use cas instead of write: [^.]+',
    ({ facts }) => getWrites(facts).length > 1,
  ),
  rule(
    'NODE read (?:NUMBER|no value) from key "sum" in \\S+ and then wrote NUMBER, but NODE(?: itself)? had changed the value to NUMBER in between',
    ({ facts }, node, read, written, other, replaced) =>
      getWrites(facts).some((write, index, writes) => {
        const lost = writes[index - 1];
        const hasRead = facts.messages.some(
          ({ dest, body, sendIndex }) =>
            dest === node && body.value === (read && Number(read)) && sendIndex < write.sendIndex,
        );
        return (
          hasRead &&
          String([write.src, write.body.value, lost?.src, lost?.body.value]) ===
            String([node, written, other, replaced])
        );
      }),
  ),
  rule(
    'Nodes read stale values from a service, which seq-kv allows\\. To read the latest value, [^.]+',
    ({ facts }) => facts.messages.some(({ src }) => src === 'seq-kv'),
  ),
  rule(
    'NODE read the stale value NUMBER from key "sum" in seq-kv to compute its reply\\. The current value was NUMBER',
    ({ facts }, node, stale, current) =>
      returned(facts, node, stale) &&
      stale !== current &&
      getWrites(facts).at(-1)?.body.value === Number(current),
  ),
  rule(
    'Nodes overwrote a stored count with a lower one, although every add is positive',
    ({ facts }) => facts.adds.every(({ input }) => input >= 0),
  ),
  rule(
    'NODE lowered key "sum" in \\S+ to NUMBER with a write, after NODE had stored NUMBER',
    ({ facts }, ...claim) =>
      Number(claim[1]) < Number(claim[3]) &&
      getWrites(facts).some(({ src, body }, index, writes) => {
        const earlier = writes[index - 1];
        return String([src, body.value, earlier?.src, earlier?.body.value]) === String(claim);
      }),
  ),
  rule('Clients never changed the counter, so there was no sum to check', ({ facts }) =>
    facts.adds.every(({ input }) => input === 0),
  ),
  rule(
    `(n\\d+ was killed at .+?) before (?:it|they) replicated acknowledged adds that total NUMBER`,
    ({ facts }, kills, total) => {
      const clauses = [...kills.matchAll(/(n\d+) was killed at ([^n]+(?:nd [^n]+)*)/g)];
      const unsent = clauses.flatMap(([, node, times]) =>
        times!.match(/\d+\.\d+/g)!.flatMap((time) => {
          const { from } = facts.getKills(node!).find((kill) => isAbout(time, kill.from))!;
          const isSent = ({ start }: Operation) =>
            facts.messages.some(
              ({ src, dest, body, sentAt }) =>
                src === node &&
                !isClient(dest) &&
                body.type !== 'read' &&
                sentAt >= start &&
                sentAt <= from,
            );
          return getAcknowledged(facts).filter(
            (add) => add.node === node && add.end <= from && !isSent(add),
          );
        }),
      );
      return getTotal(distinct(unsent)) === Number(total) && explainsDifference(facts, total);
    },
  ),
  rule(
    `A partition blocked messages (from .+? s)\\. The adds accepted by [^.]+ during that time total NUMBER`,
    ({ facts }, clauses, total) => {
      const periods = clauses.split(', and ').flatMap((clause) => {
        const nodes = toNodes(clause);
        const reader = nodes.pop()!;
        return [...clause.matchAll(/from (\S+) s to (\S+) s/g)].map(([, from, to]) => ({
          senders: nodes,
          fault: facts.faults.find(
            (fault) =>
              isAbout(from!, fault.from) &&
              isAbout(to!, fault.to) &&
              isSameSet(nodes, fault.cuts?.[reader] ?? []),
          ),
        }));
      });
      if (periods.some(({ fault }) => !fault)) return false;
      const accepted = getAcknowledged(facts).filter(({ node, end }) =>
        periods.some(
          ({ senders, fault }) => senders.includes(node) && fault!.from <= end && end <= fault!.to,
        ),
      );
      return getTotal(accepted) === Number(total) && explainsDifference(facts, total);
    },
  ),
  rule(
    'NODE returned a final value of NUMBER, but NODE returned NUMBER',
    ({ facts }, a, x, b, y) =>
      x !== y &&
      returned(facts, a, x) &&
      returned(facts, b, y) &&
      facts.getComponent(a).includes(b),
  ),
  rule(
    `NODE returned a final value of NUMBER, but with the adds that its component acknowledged, the sum must be ${RANGES}`,
    ({ facts }, node, value, sums) => {
      const valid = getValidSums(facts, node);
      return (
        returned(facts, node, value) && listsSums(sums, valid) && !valid.includes(Number(value))
      );
    },
  ),
  rule(
    'NODE returned a final value of NUMBER, but NODE had returned NUMBER, and the counter can only grow',
    ({ facts }, node, value, witness, earlier) =>
      returned(facts, node, value) &&
      Number(value) < Number(earlier) &&
      facts.reads.some((read) => read.node === witness && read.result === Number(earlier)),
  ),
  rule('The nodes of a component did not converge at NODES', ({ facts }, nodes) =>
    toNodes(nodes).every((node) => hasDiverged(facts, node)),
  ),
];

/** Returns whether a final read of a node is invalid, or differs from a read that it must match. */
export function hasDiverged(facts: Facts, node: string): boolean {
  const { noHeal, workload } = facts.transcript.options;
  const peers = facts.reads.filter((read) => facts.getComponent(node).includes(read.node));
  return facts.getFinalReads(node).some(({ result }) => {
    const contradicts = (read: Operation) =>
      read.isFinal
        ? read.result !== result
        : workload === 'g-counter' &&
          read.result > result &&
          !facts.lasted.restarted.includes(read.node);
    return !getValidSums(facts, node).includes(result) || (noHeal && peers.some(contradicts));
  });
}
