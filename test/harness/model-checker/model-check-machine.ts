import type { View } from 'maelstate';
import {
  getOptionDefaults,
  type NodeDefinition,
  toNodeDefinition,
  type NodeProgram,
} from '../../../src/node/api/define-node.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { type Bounds, boundsSchema } from '../../../src/harness/model-checker/bounds.ts';
import { type ModelCheckResult, verifyCluster } from '../../../src/harness/model-checker/verify.ts';

/** Model-checks a cluster that runs a machine, with the defaults of `maelstate verify`. */
export function modelCheckMachine(
  machine: unknown,
  workload: string,
  bounds: Partial<Bounds>,
  view?: View<any>,
): Promise<ModelCheckResult> {
  const node = toNodeDefinition(machine) as NodeDefinition;
  const program = {
    ...node.create(getOptionDefaults(node.options)),
    ...(view && { view }),
  } as NodeProgram;
  const resolvedBounds = { ...getOptionDefaults(boundsSchema), timeLimit: 60, ...bounds } as Bounds;
  return verifyCluster(program, findWorkload(workload), resolvedBounds);
}
