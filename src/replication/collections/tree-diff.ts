import { type BPlusTree, compareKeys, type Nodes } from './b-plus-tree.ts';

/** Like `!==`, but doesn't load an object that both sides share, which would be a cache miss. */
const differs = (a: unknown, b: unknown) => !Object.is(a, b) && a !== b;

/**
 * Yields each key whose value differs (`!==`) between two trees, with its old and new values. A
 * missing value is `undefined`. Shared subtrees are skipped.
 */
export function* diffTrees<K, V>(
  before: BPlusTree<K, V>,
  after: BPlusTree<K, V>,
): Generator<[key: K, oldValue: V | undefined, newValue: V | undefined]> {
  const [oldNodes, newNodes] = findUnsharedLeaves(before, after);
  let [oldNode, newNode] = [oldNodes.pop(), newNodes.pop()];
  let [oldIndex, newIndex] = [0, 0];
  while (oldNode || newNode) {
    if (oldNode && oldNode.keys === newNode?.keys) {
      // The leaves share their key array, so only the values have to be compared.
      for (let index = 0; index < oldNode.size; index++) {
        const oldValue = oldNode.parts[index] as V;
        const newValue = newNode.parts[index] as V;
        if (differs(oldValue, newValue)) yield [oldNode.keys[index] as K, oldValue, newValue];
      }
      [oldNode, newNode] = [oldNodes.pop(), newNodes.pop()];
      continue;
    }
    const oldKey = oldNode?.keys[oldIndex] as K;
    const newKey = newNode?.keys[newIndex] as K;
    const order = oldNode && newNode ? compareKeys(oldKey, newKey) : oldNode ? -1 : 1;
    const oldValue = order <= 0 ? (oldNode?.parts[oldIndex++] as V) : undefined;
    const newValue = order >= 0 ? (newNode?.parts[newIndex++] as V) : undefined;
    if (order !== 0 || differs(oldValue, newValue))
      yield [order < 0 ? oldKey : newKey, oldValue, newValue];
    if (oldIndex === oldNode?.size) [oldNode, oldIndex] = [oldNodes.pop(), 0];
    if (newIndex === newNode?.size) [newNode, newIndex] = [newNodes.pop(), 0];
  }
}

/**
 * Visits at least the entries of `after` that `before` doesn't share. After a single update, this is
 * several times faster than `diffTrees`, which it calls only for the nodes that were split or merged.
 */
export function visitNewEntries<K, V>(
  before: BPlusTree<K, V>,
  after: BPlusTree<K, V>,
  visit: (key: K, value: V | undefined, oldValue: V | undefined) => void,
): void {
  const { keys, parts, height } = after;
  if (height !== before.height || (height > 0 && parts.length !== before.parts.length)) {
    for (const [key, oldValue, value] of diffTrees(before, after)) visit(key, value, oldValue);
    return;
  }
  // In a leaf, `shift` is how far an insertion or a deletion has moved the entries. Unlike `===`,
  // `Object.is` doesn't load an object that both sides share, which would be a cache miss.
  const canMove = height === 0 && keys !== before.keys;
  for (let index = 0, shift = 0; index < parts.length; index++) {
    const key = keys[index] as K;
    const isMoved = canMove && !Object.is(key, before.keys[index + shift]);
    const at = isMoved ? before.keys.indexOf(key) : index + shift;
    shift = at < 0 ? shift - 1 : at - index;
    const [part, oldPart] = [parts[index], at < 0 ? undefined : before.parts[at]];
    if (at >= 0 && Object.is(part, oldPart)) continue;
    if (height === 0) visit(key, part as V, oldPart as V);
    else visitNewEntries(oldPart as BPlusTree<K, V>, part as BPlusTree<K, V>, visit);
  }
}

/**
 * Returns, for each of the two trees, the leaves that the other tree doesn't share, in reverse key
 * order.
 */
function findUnsharedLeaves<K, V>(
  before: BPlusTree<K, V>,
  after: BPlusTree<K, V>,
): [Nodes<K, V>, Nodes<K, V>] {
  let [oldNodes, newNodes] = removeSharedNodes(
    before.size > 0 ? [before] : [],
    after.size > 0 ? [after] : [],
  );
  for (let height = Math.max(before.height, after.height); height > 0; height--) {
    [oldNodes, newNodes] = removeSharedNodes(
      expandLevel(oldNodes, height),
      expandLevel(newNodes, height),
    );
  }
  return [oldNodes.toReversed(), newNodes.toReversed()];
}

/** Replaces each node of the given height with its children. Lower nodes stay as they are. */
function expandLevel<K, V>(nodes: Nodes<K, V>, height: number): Nodes<K, V> {
  const expanded: Nodes<K, V> = [];
  for (const node of nodes) {
    if (node.height < height) expanded.push(node);
    else for (const child of node.parts) expanded.push(child as BPlusTree<K, V>);
  }
  return expanded;
}

/** Removes the nodes that appear in both sorted lists, and returns the remainder of each list. */
function removeSharedNodes<K, V>(
  oldNodes: Nodes<K, V>,
  newNodes: Nodes<K, V>,
): [Nodes<K, V>, Nodes<K, V>] {
  const remaining: [Nodes<K, V>, Nodes<K, V>] = [[], []];
  for (let oldIndex = 0, newIndex = 0; oldIndex < oldNodes.length || newIndex < newNodes.length;) {
    const oldNode = oldNodes[oldIndex];
    const newNode = newNodes[newIndex];
    if (Object.is(oldNode, newNode)) {
      oldIndex++;
      newIndex++;
      continue;
    }
    const order =
      oldNode && newNode ? compareKeys(oldNode.keys[0], newNode.keys[0]) : oldNode ? -1 : 1;
    if (order <= 0) oldIndex++;
    if (order >= 0) newIndex++;
    if (order <= 0) remaining[0].push(oldNode as BPlusTree<K, V>);
    if (order >= 0) remaining[1].push(newNode as BPlusTree<K, V>);
  }
  return remaining;
}
