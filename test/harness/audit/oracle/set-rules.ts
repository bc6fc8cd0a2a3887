import { distinct, type Facts } from './facts.ts';
import { type Context, isSameSet, rule, type Rule, toCount, toNodes, toSample } from './rule.ts';
import {
  getAdd,
  getKnownTime,
  getLackingNodes,
  getMissingValues,
  getStaleness,
  getValues,
  isInFinalRead,
} from './set-facts.ts';

const countReaders = ({ finalReads }: Facts) => distinct(finalReads.map(({ node }) => node)).length;

/** Returns the values that were known before the last read, which omits them. */
function getLostValues(facts: Facts): unknown[] {
  const last = facts.reads.at(-1)!;
  // At a simulated instant, reads start before any of them ends.
  return getValues(facts).filter(
    (value) => !last.result.includes(value) && getKnownTime(facts, value) < last.start,
  );
}

const getStableValues = (facts: Facts) =>
  getValues(facts).filter((value) => facts.reads.at(-1)?.result.includes(value));

const getHiddenValues = (facts: Facts) =>
  getMissingValues(facts).certain.filter((value) => getStableValues(facts).includes(value));

const getCompleteValues = (facts: Facts) =>
  getStableValues(facts).filter((value) =>
    facts.finalReads.every(({ result }) => result.includes(value)),
  );

/** A value is lost only if every node was read, and none returns it. */
const areLost = (facts: Facts, values: unknown[]) =>
  values.length === 0 ||
  (countReaders(facts) === facts.nodes.length &&
    !values.some((value) => isInFinalRead(facts, value)));

function isSampleOf(text: string, actual: unknown[], count = actual.length): boolean {
  const sample = toSample(text);
  const isCounted = sample.count === actual.length && count === actual.length;
  return isCounted && sample.values.every((value) => actual.includes(value));
}

/** Checks the details of a finding: ` at n0: 1, 2 and 3 more` or `: 1 at n0; 2 at n1; and 3 more values`. */
function listsValues(text: string, actual: unknown[], getNodes: (value: unknown) => string[]) {
  const [, shared, details, more = 0] =
    /^(?: ?at ([^:]+))?(?:: )?(.*?)(?:;? and (\d+) more(?: values?)?)?$/.exec(text)!;
  const listed = details!.split('; ').flatMap((group) => {
    const [values, nodes = shared] = group.split(' at ');
    return toSample(values!).values.map((value) => ({ value, nodes: toNodes(nodes) }));
  });
  const claims = shared ? actual.map((value) => ({ value, nodes: toNodes(shared) })) : listed;
  return (
    listed.length + Number(more) === actual.length &&
    listed.every(({ value }) => actual.includes(value)) &&
    claims.every(({ value, nodes }) => isSameSet(nodes, getNodes(value)))
  );
}

const findReaders = (facts: Facts, matches: (result: unknown[]) => boolean) =>
  facts.reads.filter(({ result }) => matches(result)).map(({ node }) => node);

/** For each finding: its label, its values, and the nodes that it names for a value. */
const FINDINGS: [string, string, (facts: Facts) => unknown[], typeof getLackingNodes][] = [
  [
    'lost',
    'Values that were acknowledged or read earlier are missing from the last read',
    getLostValues,
    getLackingNodes,
  ],
  [
    'not replicated',
    'Values that Maelstrom does not count as lost, because the last read returned them, are missing from other final reads',
    getHiddenValues,
    getLackingNodes,
  ],
  [
    'not converged',
    'The nodes of a component did not converge',
    (facts) => getMissingValues(facts).certain,
    getLackingNodes,
  ],
  [
    'repeated',
    'Reads contained several copies of these values',
    ({ reads }) =>
      distinct(
        reads.flatMap(({ result }) =>
          result.filter((item: unknown, at: number) => result.indexOf(item) < at),
        ),
      ),
    (facts, value) =>
      findReaders(facts, (result) => result.indexOf(value) < result.lastIndexOf(value)),
  ],
  [
    'invented',
    'Reads returned values that had not been added',
    (facts) =>
      distinct(facts.reads.flatMap(({ result }) => result)).filter((item) => !getAdd(facts, item)),
    (facts, value) => findReaders(facts, (result) => result.includes(value)),
  ],
];

/** Without a row of their own, the values that only some nodes miss count in the `lost` row. */
function listInRow({ facts, summary }: Context, list: (facts: Facts) => unknown[]): unknown[] {
  const isMerged = list === getLostValues && !/^ *not replicated {2}/m.test(summary);
  return [...list(facts), ...(isMerged ? getHiddenValues(facts) : [])];
}

/** The statements of the set checker. */
export const SET_RULES: Rule[] = [
  ...FINDINGS.map(([, problem, list, getNodes]) =>
    rule(`${problem}((?: at [^:]+)?: [^.]+)`, (context, text) =>
      text.includes(' at ')
        ? listsValues(text, listInRow(context, list), (value) => getNodes(context.facts, value))
        : isSampleOf(text.slice(2), listInRow(context, list)),
    ),
  ),
  rule('One read contained NUMBER copies of the value (\\S+?)', ({ facts }, count, text) =>
    facts.reads.some(
      ({ result }) =>
        result.filter((item: unknown) => item === JSON.parse(text)).length === Number(count),
    ),
  ),
  // The row omits the part that the headline states.
  rule('(at [^:]+: [^.]+)', ({ facts, label }, text) => {
    const [, , list, getNodes] = FINDINGS.find(([name]) => name === label)!;
    return listsValues(text, list(facts), (value) => getNodes(facts, value));
  }),
  rule(
    '(A value was|\\d+ values were) (lost|missing from the last read): VALUES',
    ({ facts }, count, status, text) => {
      const lost = getLostValues(facts);
      return isSampleOf(text, lost, toCount(count)) && (status !== 'lost' || areLost(facts, lost));
    },
  ),
  rule('(A value was|\\d+ values were) missing on some nodes: VALUES', ({ facts }, count, text) =>
    isSampleOf(text, getMissingValues(facts).certain, toCount(count)),
  ),
  rule('(A value is|\\d+ values are) missing on some nodes: VALUES', ({ facts }, count, text) =>
    isSampleOf(text, getHiddenValues(facts), toCount(count)),
  ),
  rule(
    'The last read returned NUMBER values?, but NUMBER (?:is|are) missing on some nodes',
    ({ facts }, ...counts) =>
      String(counts) === String([getStableValues(facts).length, getHiddenValues(facts).length]),
  ),
  rule(
    '([Tt]he only value|[Aa]ll \\d+ values) reached (?:all NUMBER|NUMBER of \\d+) nodes(?:; NUMBER unacknowledged values? did not)?',
    ({ facts, label }, count, all, some, others = '0') => {
      const complete = getCompleteValues(facts);
      const rest = facts.adds.filter(({ input }) => !complete.includes(input));
      return (
        toCount(count) === complete.length &&
        Number(all ?? some) === countReaders(facts) &&
        (all === undefined || Number(all) === facts.nodes.length) &&
        rest.every(({ outcome }) => outcome !== 'ok') &&
        (label === 'control' || Number(others) === getValues(facts).length - complete.length)
      );
    },
  ),
  rule(
    'No read showed a lost value \\(NUMBER added\\)',
    ({ facts }, count) =>
      Number(count) === getValues(facts).length && getLostValues(facts).length === 0,
  ),
  rule(
    'No added value appeared in the last read, so there was nothing to check',
    ({ facts }) => getStableValues(facts).length === 0,
  ),
  rule(
    'NUMBER added: NUMBER stable(?: \\(NUMBER missing on some nodes\\))?, NUMBER (lost|missing from the last read), NUMBER never read',
    ({ facts }, added, stable, hidden = '0', lost, status, neverRead) => {
      const lists = [getValues, getStableValues, getHiddenValues, getLostValues];
      return (
        String([added, stable, hidden, lost]) === String(lists.map((list) => list(facts).length)) &&
        (status !== 'lost' || areLost(facts, getLostValues(facts))) &&
        isNeverReadCount(facts, neverRead)
      );
    },
  ),
  rule(
    "NUMBER added: NUMBER (on all nodes|in all final reads), NUMBER missing on some \\(NUMBER missing from the test's last read\\), NUMBER never read",
    ({ facts }, added, complete, place, missing, lost, neverRead) => {
      const lists = [getValues, getCompleteValues, getLostValues];
      const { certain, possible } = getMissingValues(facts);
      return (
        String([added, complete, lost]) === String(lists.map((list) => list(facts).length)) &&
        (place !== 'on all nodes' || countReaders(facts) === facts.nodes.length) &&
        certain.length <= Number(missing) &&
        Number(missing) <= possible.length &&
        isNeverReadCount(facts, neverRead)
      );
    },
  ),
  rule(
    '[Rr]eads were stale for NUMBER ms \\(median\\), NUMBER ms \\(p95\\), NUMBER ms \\(max\\)',
    ({ facts }, ...claims) => {
      const values = [...getStableValues(facts), ...getLostValues(facts)];
      const times = values.map((value) => getStaleness(facts, value));
      times.sort((a, b) => a - b);
      return [0.5, 0.95, 1].every((share, index) => {
        const time = times[Math.floor(times.length * share)] ?? times.at(-1)!;
        return Math.abs(Number(claims[index]) - time) <= 1;
      });
    },
  ),
  rule(
    '(?:A value was missing from reads for NUMBER ms, which exceeds the --max-staleness limit of NUMBER ms|Reads were stale for longer than the allowed time: ms NUMBER)',
    ({ facts }, first, limit, ms = first) => {
      const { maxStaleness } = facts.transcript.options.settings;
      const times = getStableValues(facts).map((value) => getStaleness(facts, value));
      const isLimit = Number(limit ?? maxStaleness) === maxStaleness && Number(ms) > maxStaleness;
      return isLimit && Math.abs(Number(ms) - Math.max(...times)) <= 1;
    },
  ),
  rule('(?:Value )?NUMBER is missing, and a read has the string "\\d+"', ({ facts }, value) =>
    facts.reads.some(({ result }) => result.includes(value)),
  ),
];

/** Maelstrom also counts a value as never read if only a read that overlaps the last one has it. */
function isNeverReadCount(facts: Facts, count: string): boolean {
  const others = getStableValues(facts).length + getLostValues(facts).length;
  return Number(count) === getValues(facts).length - others;
}
