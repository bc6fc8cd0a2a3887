import { type Facts, isNode } from './facts.ts';
import { isSameSet, rule, type Rule, toNodes } from './rule.ts';
import { getAdd, lacks } from './set-facts.ts';

const hasFinalResult = ({ operations }: Facts, node: string) =>
  operations.some((item) => item.node === node && item.isFinal && item.outcome === 'ok');

/** Returns the nodes of each component that has final reads from at least two nodes. */
const getCompared = (facts: Facts) =>
  facts.nodes
    .filter((node) => facts.getComponent(node)[0] === node)
    .map((node) => facts.getComponent(node).filter((id) => hasFinalResult(facts, id)))
    .filter(({ length }) => length > 1);

const listsCompared = (facts: Facts, text: string) =>
  isSameSet(
    text === 'no nodes' ? [] : text.split('; ').map((group) => String(toNodes(group))),
    getCompared(facts).map(String),
  );

function agree(facts: Facts): boolean {
  const getContents = (node: string) =>
    facts
      .getFinalReads(node)
      .map(({ result }) => JSON.stringify([...new Set([result].flat())].toSorted()));
  return getCompared(facts).every((nodes) => new Set(nodes.flatMap(getContents)).size === 1);
}

function isLasting(facts: Facts, clause: string): boolean {
  const { down, paused, cuts } = facts.lasted;
  if (clause === 'no fault') return down.length + paused.length + cuts.length === 0;
  if (clause.endsWith(' stayed down')) return isSameSet(toNodes(clause), down);
  if (clause.endsWith(' stayed paused')) return isSameSet(toNodes(clause), paused);
  const separator = clause.startsWith('the link') ? / and / : / stayed cut off from | to /;
  const [left, right] = clause.split(separator).map(toNodes);
  const isConnected = left!.some((a) => right!.some((b) => facts.getComponent(a).includes(b)));
  if (clause.includes(' cut off ') && isConnected) return false;
  const isOneWay = clause.endsWith(' stayed blocked');
  return left!.every((a) =>
    right!.every((b) => facts.isCut(a, b) && facts.isCut(b, a) !== isOneWay),
  );
}

const isMajority = (facts: Facts, nodes: string[]) =>
  2 * nodes.length > facts.nodes.length &&
  nodes.every((a) => nodes.every((b) => facts.isLinked(a, b)));

const failsFinalOperations = (facts: Facts, nodes: string) =>
  isMajority(facts, toNodes(nodes)) && !toNodes(nodes).some((node) => hasFinalResult(facts, node));

/** The statements about runs with `--no-heal`. */
export const LASTING_RULES: Rule[] = [
  rule(
    '(?:[Aa]ll NUMBER nodes|NODES) were connected at the end, and their final reads agree',
    ({ facts }, count, nodes = String(facts.nodes.slice(0, Number(count)))) =>
      agree(facts) &&
      listsCompared(facts, nodes) &&
      (!count || Number(count) === facts.nodes.length),
  ),
  rule('(?:Lasting faults: )?(no fault|[^.]* stayed [^.]*)', ({ facts }, text) =>
    text.split('; ').every((clause) => isLasting(facts, clause)),
  ),
  rule('No fault lasted until the final operations', ({ facts }) => isLasting(facts, 'no fault')),
  rule(
    '(no nodes|n\\d+[n\\d,; ad]*?)(?: \\(connected to no other node: NODES\\))?$',
    ({ facts }, text, alone) => {
      const isAlone = (node: string) =>
        facts.isRunning(node) && facts.getComponent(node).length === 1;
      return listsCompared(facts, text) && isSameSet(toNodes(alone), facts.nodes.filter(isAlone));
    },
  ),
  rule(
    '[Tt]he final reads agree within each component: ([^.]+)',
    // A control run names only the first component.
    ({ facts, label }, text) => agree(facts) && (label === 'control' || listsCompared(facts, text)),
  ),
  rule(
    'No two nodes were compared(?:, because no component had final reads from two nodes)?',
    ({ facts }) => getCompared(facts).length === 0,
  ),
  rule('final operations succeeded on (?:no node|NODES)', ({ facts }, nodes) =>
    isSameSet(
      toNodes(nodes),
      facts.nodes.filter((node) => hasFinalResult(facts, node)),
    ),
  ),
  rule(
    'No final operation succeeded on NODES, which are a running and fully connected majority',
    ({ facts }, nodes) => failsFinalOperations(facts, nodes),
  ),
  rule('The final operations failed on a connected majority at NODES', ({ facts }, nodes) =>
    failsFinalOperations(facts, nodes),
  ),
  rule('The path (n\\d+(?: → n\\d+)+) works in both directions', ({ facts }, text) =>
    toNodes(text).every((node, index, path) => facts.isLinked(node, path[index - 1] ?? node)),
  ),
  rule(
    'The suggested topology has no working path from NODES to NODE\\. If the node sends only to its neighbors, test it with --topology total',
    ({ facts }, sources, target) => {
      const { topology } = facts.messages.find(({ body }) => body.type === 'topology')!.body;
      const areNeighbors = (a: string, b: string) => topology[a].includes(b);
      return (
        !facts.getComponent(target, areNeighbors).some((node) => toNodes(sources).includes(node)) &&
        facts.messages.every(
          ({ src, dest }) => !isNode(src) || !isNode(dest) || areNeighbors(src, dest),
        )
      );
    },
  ),
  rule(
    "On NODES, each client's last (\\w+)( since the last fault started)? failed or timed out",
    ({ facts }, nodes, _, since) => {
      const from = since ? Math.max(...facts.faults.map((fault) => fault.from)) : 0;
      const adds = facts.adds.filter(
        ({ node, start }) => toNodes(nodes).includes(node) && start >= from,
      );
      const outcomes = [...new Map(adds.map(({ worker, outcome }) => [worker, outcome])).values()];
      return outcomes.length > 0 && !outcomes.includes('ok');
    },
  ),
  rule('The counter ended at 0 on NODES, as it would if it ignored every add', ({ facts }, nodes) =>
    toNodes(nodes).every((node) => facts.getFinalReads(node).every(({ result }) => result === 0)),
  ),
  rule(
    '(?:That is allowed|Progress was not checked), because no running and fully connected majority was found',
    ({ facts }) => {
      const voters = facts.nodes.filter((node) => !facts.lasted.restarted.includes(node));
      const subsets = Array.from({ length: 2 ** voters.length }, (_, bits) =>
        voters.filter((_node, index) => bits & (1 << index)),
      );
      return !subsets.some((nodes) => isMajority(facts, nodes));
    },
  ),
  rule('No compared node was required to have any data', ({ facts }) => {
    const survivors = new Set(
      getCompared(facts)
        .flat()
        .filter((node) => !facts.lasted.restarted.includes(node)),
    );
    return !facts.adds.some(
      ({ node, input, outcome }) =>
        survivors.has(node) && outcome === 'ok' && (facts.isSet || input !== 0),
    );
  }),
  rule('NODES had restarted without a disk', ({ facts }, nodes) =>
    toNodes(nodes).every((node) => facts.getRestarts(node).length > 0),
  ),
  rule(
    'NODES (returned|had returned|acknowledged) the value ("?\\d+"?), but it is missing from a final read on NODES',
    ({ facts }, sources, verb, text, nodes) => {
      const value = JSON.parse(text);
      const reads = verb === 'returned' ? facts.finalReads : facts.reads;
      const hadValue = (node: string) =>
        verb === 'acknowledged'
          ? getAdd(facts, value).node === node && getAdd(facts, value).outcome === 'ok'
          : reads.some((read) => read.node === node && read.result.includes(value));
      return (
        toNodes(sources).every(hadValue) &&
        toNodes(nodes).every((node) => lacks(facts, node, value))
      );
    },
  ),
];
