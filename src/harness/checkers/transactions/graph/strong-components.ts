/**
 * Finds the strongly connected components of a graph with Tarjan's algorithm ("Depth-first search
 * and linear graph algorithms", 1972). It is iterative so that large graphs don't overflow the
 * stack.
 *
 * @param rows The outgoing edges of each vertex.
 * @param follow Returns the target vertex of an edge, or -1 to ignore the edge.
 * @returns The component ID of each vertex.
 */
export function findStrongComponents(
  rows: readonly (readonly number[])[],
  follow: (edge: number) => number,
): Int32Array {
  const componentIds = new Int32Array(rows.length).fill(-1);
  const order = new Int32Array(rows.length).fill(-1);
  const lowLink = new Int32Array(rows.length);
  const nextEdge = new Int32Array(rows.length);
  const path: number[] = [];
  const pending: number[] = [];
  let visited = 0;
  let count = 0;

  const enter = (v: number) => {
    order[v] = visited;
    lowLink[v] = visited++;
    path.push(v);
    pending.push(v);
  };
  const leave = (v: number) => {
    path.pop();
    const parent = path.at(-1);
    if (parent !== undefined)
      lowLink[parent] = Math.min(lowLink[parent] as number, lowLink[v] as number);
    if (lowLink[v] !== order[v]) return;
    for (let member = -1; member !== v;) {
      member = pending.pop() as number;
      componentIds[member] = count;
    }
    count++;
  };

  for (const root of rows.keys()) {
    if (order[root] !== -1) continue;
    enter(root);
    for (let v = path.at(-1); v !== undefined; v = path.at(-1)) {
      const edgeIndex = nextEdge[v] as number;
      const edge = rows[v]?.[edgeIndex];
      if (edge === undefined) {
        leave(v);
        continue;
      }
      nextEdge[v] = edgeIndex + 1;
      const target = follow(edge);
      if (target === -1) continue;
      if (order[target] === -1) enter(target);
      else if (componentIds[target] === -1) {
        lowLink[v] = Math.min(lowLink[v] as number, order[target] as number);
      }
    }
  }
  return componentIds;
}
