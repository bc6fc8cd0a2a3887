import type { Facts, Message } from './facts.ts';
import { findHealing, getListings } from './path-rules.ts';
import { isAbout, rule, type Rule, toNodes } from './rule.ts';
import {
  countsAsDelivery,
  getAdd,
  getArrivals,
  getCarriers,
  getDeliveryTime,
  isInFinalRead,
  lacks,
} from './set-facts.ts';

const hasReceived = (facts: Facts, value: number, node: string) =>
  getArrivals(facts, value, node).length > 0;

const getLastRead = (facts: Facts, node: string) =>
  facts.reads.findLast((read) => read.node === node);

const isNeverReturned = (facts: Facts, value: number, nodes: string) =>
  !facts.reads.some(({ node, result }) => toNodes(nodes).includes(node) && result.includes(value));

const isLost = (message: Message, facts: Facts, reason: string | undefined) => {
  const { src, dest, sentAt, arrivals } = message;
  const arrival = sentAt + facts.transcript.options.latency / 1000;
  const isActive = ({ from, to }: { from: number; to: number }) => from <= arrival && sentAt <= to;
  const faults = {
    [`${src} → ${dest} was partitioned`]: facts.faults.filter(({ cuts }) =>
      cuts?.[dest]?.includes(src),
    ),
    [`${dest} was down`]: facts.getKills(dest),
    'the network dropped it': facts.faults.filter(({ kind }) => kind === 'loss'),
  };
  return arrivals.length === 0 && (reason === undefined || Boolean(faults[reason]?.some(isActive)));
};

/** Returns whether a node had a value before a kill at one of the times, and never returned it after. */
function isErased(facts: Facts, value: number, node: string, times: string): boolean {
  const periods = [...times.matchAll(/at (\S+) s|between (\S+) s and (\S+) s/g)];
  return facts
    .getKills(node)
    .some(
      ({ from, to }) =>
        periods.some(
          ([, at, start, end]) => isAbout(at ?? start!, from) && (!end || isAbout(end, to)),
        ) &&
        getArrivals(facts, value, node).some((time) => time <= to) &&
        !facts.reads.some(
          (read) => read.node === node && read.start > to && read.result.includes(value),
        ),
    );
}

function findListings(facts: Facts, value: string, type: string, src: string, dest: string) {
  return facts.messages.filter((message) => {
    const { msg_id: _, ...fields } = message.body;
    const isListed = Object.values(fields).flat().includes(Number(value));
    return (
      isListed && String([message.src, message.dest, fields.type]) === String([src, dest, type])
    );
  });
}

/** Returns the last message that carried a value to a node, if it fits the description. */
function findLastAttempt(facts: Facts, value: number, parts: string[]): Message | undefined {
  const [src, dest, time, reason] = parts;
  const carriers = getCarriers(facts, value, dest!);
  const last = carriers.at(-1);
  const isLast = last !== undefined && last.src === src && isAbout(time!, last.sentAt);
  return isLast && isLost(last, facts, reason) ? last : undefined;
}

const ABSENCE = '(?:Value NUMBER never reached NODES|No read from NODES included value NUMBER)';
const DROP = '(?:was lost \\(([^)]+)\\)|did not arrive)';

/** Defines a rule for a sentence that starts by saying that nodes never had a value. */
function absenceRule(
  ending: string,
  isTrue: (facts: Facts, value: number, nodes: string[], ...parts: string[]) => boolean,
): Rule {
  return rule(ABSENCE + ending, ({ facts }, first, unreached, unread, last, ...parts) => {
    const [value, nodes] = [Number(first ?? last), unreached ?? unread];
    const isAbsent = !toNodes(unreached).some((node) => hasReceived(facts, value, node));
    return (
      isAbsent &&
      isNeverReturned(facts, value, nodes) &&
      isTrue(facts, value, toNodes(nodes), ...parts)
    );
  });
}

/** The explanations of a missing value. */
export const LOSS_RULES: Rule[] = [
  absenceRule(': no node sent it there', (facts, value, nodes) =>
    nodes.every((node) => getCarriers(facts, value, node).length === 0),
  ),
  absenceRule(
    ': NODE got it at TIME, but never sent it to NODE',
    (facts, value, nodes, src, time, dest) =>
      facts.adds.some(
        ({ node, input }) =>
          node !== src && getListings(facts, input, dest).some((message) => message.src === src),
      ) &&
      nodes.includes(dest) &&
      getCarriers(facts, value, dest).length === 0 &&
      getListings(facts, value, src)
        .flatMap(({ arrivals }) => arrivals.map((at) => facts.getHandlingTime(src, at)))
        .some((at) => isAbout(time, at)),
  ),
  absenceRule(
    `: the message that NODE sent to NODE at TIME ${DROP}(?:\\. The link healed at TIME)?`,
    (facts, value, _, src, dest, time, reason, healed) => {
      const last = findLastAttempt(facts, value, [src, dest, time, reason]);
      if (!last || healed === undefined) return last !== undefined;
      // The partition can start while the message is in flight.
      const times = [last.sentAt, last.sentAt + facts.transcript.options.latency / 1000];
      const end = times
        .map((at) => findHealing(facts, src, dest, at))
        .find((at, i) => at > times[i]!);
      return isAbout(healed, end!);
    },
  ),
  absenceRule(
    ': (only )?NODES had the value, and (?:it was|they were) killed ((?:at|between) [\\d.]+ s(?:(?:,| and| at| between| [\\d.]+ s))*)',
    (facts, value, _, only, holders, times) =>
      toNodes(holders).every((node) => isErased(facts, value, node, times)) &&
      facts.nodes.every(
        (node) => !only || toNodes(holders).includes(node) || !hasReceived(facts, value, node),
      ),
  ),
  absenceRule('', () => true),
  rule(
    `The "(\\w+)" message that arrived at NODE from NODE at TIME listed NUMBER(, but it came after the last read there)?`,
    ({ facts }, type, dest, src, time, value, late) =>
      findListings(facts, value, type, src, dest).some(
        ({ arrivals: [at] }) =>
          isAbout(time, at!) && Boolean(late) === at! >= (getLastRead(facts, dest)?.start ?? -1),
      ),
  ),
  rule(
    `The "(\\w+)" message that NODE sent to NODE at TIME listed NUMBER, but it ${DROP}`,
    ({ facts }, type, src, dest, time, value, reason) =>
      findListings(facts, value, type, src, dest).some(
        (message) => isAbout(time, message.sentAt) && isLost(message, facts, reason),
      ),
  ),
  rule(
    `NODE received value NUMBER from NODE in a "(\\w+)" message at TIME, (?:(which was after the last read from n\\d+)|but its last read did not include the value)`,
    ({ facts }, dest, value, src, type, time, late) =>
      lacks(facts, dest, Number(value)) &&
      findListings(facts, value, type, src, dest).some((message) => {
        const [at] = message.arrivals;
        const isLate = at! >= getLastRead(facts, dest)!.start;
        return countsAsDelivery(facts, message) && isAbout(time, at!) && Boolean(late) === isLate;
      }),
  ),
  rule(
    'NODE acknowledged value NUMBER at TIME, but its last read did not include the value',
    ({ facts }, node, value, time) => {
      const add = getAdd(facts, Number(value));
      const isAcknowledged = add.node === node && add.outcome === 'ok' && isAbout(time, add.end);
      return isAcknowledged && lacks(facts, node, Number(value));
    },
  ),
  rule('Value NUMBER reached NODES only after the last read there', ({ facts }, value, nodes) =>
    toNodes(nodes).every((node) => {
      const first = getDeliveryTime(facts, Number(value), node);
      return first < Infinity && facts.getLastReads(node).some(({ start }) => first >= start);
    }),
  ),
  rule(
    'Value NUMBER was (lost in a crash|not restored after a restart|delivered): ((?:[^.]|\\.\\d)+)',
    ({ facts }, text, summary, clauses) => {
      const value = Number(text);
      if (summary === 'lost in a crash' && isInFinalRead(facts, value)) return false;
      return clauses.split('; ').every((clause) => {
        const [subject, outcome] = clause.split(' received it but ');
        return (subject!.startsWith('all') ? facts.nodes : toNodes(subject)).every((node) =>
          outcome === 'did not return it in the last read'
            ? hasReceived(facts, value, node) && lacks(facts, node, value)
            : isErased(facts, value, node, outcome!),
        );
      });
    },
  ),
];
