import type { Facts, Operation } from './facts.ts';
import { rule, type Rule } from './rule.ts';
import { getAdd, getDeliveryTime, getValues } from './set-facts.ts';

/**
 * Returns bounds on how long a value took to reach all nodes. It reached a node no sooner
 * than a message that carried it, and no later than a read that returned it.
 */
function getPropagation(facts: Facts, add: Operation) {
  const bounds = facts.nodes.map((node) => {
    const first = facts.reads.find((read) => read.node === node && read.result.includes(add.input));
    return [getDeliveryTime(facts, add.input, node), first?.end ?? Infinity];
  });
  const [least, most] = [0, 1].map(
    (end) => Math.max(...bounds.map((pair) => pair[end]!)) - add.start,
  );
  return { least: least!, most: most! };
}

const DURATION = '(at most |up to |less than )?NUMBER (s|ms|µs)';

/** Returns whether a duration can be a quantile of the times of the values that reached all nodes. */
function isQuantile(times: { least: number; most: number }[], share: number, claim: string[]) {
  const [bound, number, unit] = claim;
  const seconds = Number(number) * { s: 1, ms: 1e-3, µs: 1e-6 }[unit!]!;
  const pick = (list: number[]) =>
    list.toSorted((a, b) => a - b)[Math.floor(list.length * share)] ?? Math.max(...list);
  // A value that a node got but never returned may not count, so it can rank anywhere.
  const least = pick(times.map((time) => (time.most < Infinity ? time.least : 0)));
  const most = pick(times.map((time) => time.most));
  const isBound = bound === 'at most ' || bound === 'less than ';
  return seconds >= least * 0.995 - 1e-5 && (isBound || seconds <= most * 1.005 + 1e-5);
}

/** The generator of `g-set` can add a value twice. */
const getFirstAdds = (facts: Facts) => getValues(facts).map((value) => getAdd(facts, value));

const getAcknowledged = (facts: Facts) =>
  getFirstAdds(facts).filter(({ outcome }) => outcome === 'ok');

/** The statements in the report's opening paragraph. */
export const REPORT_RULES: Rule[] = [
  rule('(At least )?NUMBER of NUMBER values reached all nodes', ({ facts }, atLeast, part, all) => {
    const times = getFirstAdds(facts).map((add) => getPropagation(facts, add));
    return (
      Number(all) === times.length &&
      Number(part) <= times.filter(({ least }) => least < Infinity).length &&
      (Boolean(atLeast) || Number(part) >= times.filter(({ most }) => most < Infinity).length)
    );
  }),
  rule(
    `The median time to reach all nodes was ${DURATION}, and the maximum was ${DURATION}`,
    ({ facts }, ...parts) => {
      const times = getAcknowledged(facts)
        .map((add) => getPropagation(facts, add))
        .filter(({ least }) => least < Infinity);
      return isQuantile(times, 0.5, parts.slice(0, 3)) && isQuantile(times, 1, parts.slice(3));
    },
  ),
];
