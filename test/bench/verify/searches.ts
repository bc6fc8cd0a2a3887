import * as broadcast from '../../../machines/broadcast/broadcast.ts';
import * as deltaGossip from '../../../machines/delta-gossip/delta-gossip.ts';
import * as linKv from '../../../machines/lin-kv/lin-kv.ts';
import * as simpleGossip from '../../../machines/simple-gossip/simple-gossip.ts';
import type { Bounds } from '../../../src/harness/model-checker/bounds.ts';
import type { NodeModule } from '../../../src/node/api/define-node.ts';
import { createChecker } from '../../harness/model-checker/model-check-machine.ts';
import * as ackGossip from '../../support/nodes/ack-gossip.ts';

const search =
  ({ default: node, view }: NodeModule, workload: string, bounds: Partial<Bounds> = {}) =>
  (nodeCount: number, isReduced: boolean) =>
    createChecker(node, workload, { ...bounds, nodeCount }, view, { isReduced });

/** Each search has the default bounds, except for those in its name. */
export const searches = {
  'simple-gossip': search(simpleGossip, 'broadcast'),
  'ack-gossip': search(ackGossip, 'broadcast'),
  'delta-gossip': search(deltaGossip, 'broadcast'),
  'broadcast, 1 operation, 2 timers': search(broadcast, 'broadcast', { operations: 1, timers: 2 }),
  'Raft, no operations, 2 timers': search(linKv, 'lin-kv', { operations: 0, timers: 2 }),
};
