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

/** The generator of `g-set` can add a value twice. */
const getFirstAdds = (facts: Facts) => getValues(facts).map((value) => getAdd(facts, value));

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
];
