import { getOptionDefaults, getModuleNode, type NodeModule } from '../../node/api/define-node.ts';
import { builtInWorkloads } from '../workloads/built-in.ts';
import { defineWorkload, type WorkloadDefinition } from '../workloads/define-workload.ts';
import { type Settings, withSettings } from '../workloads/generators/settings.ts';
import { guardWorkload } from '../workloads/guard-workload.ts';
import type { Workload } from '../workloads/workload.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import type { ScenarioTarget } from '../stepper/stepper.ts';
import { createMachineTarget } from '../stepper/machine-target.ts';

/**
 * Creates a scenario target from a node module and a workload.
 *
 * @param options The node's options that differ from their defaults.
 * @param settings The workload's settings that differ from their defaults.
 * @throws UsageError if the module's default export isn't a node
 */
export function createScenarioTarget(
  module: NodeModule,
  workload: string | WorkloadDefinition,
  options: Record<string, unknown> = {},
  settings?: Settings,
): ScenarioTarget {
  const node = getModuleNode(module);
  if (!node)
    throw new UsageError(
      'The module has no node to run. Export a state machine or a node definition as its default export.',
    );
  return createMachineTarget(
    node.create({ ...getOptionDefaults(node.options), ...options }),
    withSettings(resolvePlayerWorkload(workload), settings),
  );
}

/**
 * Returns the workload for a built-in name or a custom definition.
 *
 * @throws UsageError if the name is unknown
 */
export function resolvePlayerWorkload(workload: string | WorkloadDefinition): Workload {
  const resolved =
    typeof workload === 'string'
      ? builtInWorkloads.find(({ name }) => name === workload)
      : guardWorkload(defineWorkload(workload));
  if (!resolved)
    throw new UsageError(
      `Unknown workload "${workload as string}". Valid workloads: ${builtInWorkloads.map(({ name }) => name).join(', ')}.`,
    );
  return resolved;
}
