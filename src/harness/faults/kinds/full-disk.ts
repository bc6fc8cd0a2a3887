import {
  injectPerNode,
  defineFault,
  pickFaultNodes,
  createNodeCountOption,
  faultNodesSchema,
} from '../fault-definition.ts';

export const fullDiskFault = defineFault({
  kind: 'full-disk',
  description:
    "fill some nodes' disks; a node stops when a write fails and restarts when space is freed",
  parts: { nodes: faultNodesSchema },
  options: { fullDiskNodes: createNodeCountOption('number of nodes affected at a time') },
  needs: ['simulation', 'disk'],
  unit: 'node',
  effect: 'stopped by a full disk',
  generate: (nodeIds, random, options) => ({
    nodes: pickFaultNodes(nodeIds, options.fullDiskNodes, random),
  }),
  inject: injectPerNode((node, { disks, countEffect }) => {
    const disk = disks?.getDisk(node);
    if (!disk) return () => {};
    const countBefore = disk.outOfSpaceCount;
    disk.fill();
    return () => {
      countEffect(disk.outOfSpaceCount - countBefore);
      disk.freeSpace();
    };
  }),
});
