import { fileURLToPath } from 'node:url';
import type { AnyStateMachine } from 'xstate';
import type { NodeDefinition } from '../node/api/define-node.ts';
import { isBuilt, loadBuiltNode } from '../bundler/load-node.ts';
import { NodeWarnings } from '../harness/cluster/node-warnings.ts';
import { parseScenario } from '../harness/stepper/step.ts';
import { createMachineTarget } from '../harness/stepper/machine-target.ts';
import { checkScenario } from '../harness/scenario/check-scenario.ts';
import { resolveTestWorkload } from '../harness/runner/test-options.ts';
import { withSettings } from '../harness/workloads/generators/settings.ts';
import { UsageError } from '../node/wire/usage-error.ts';
import { checkSettlingAfter } from '../harness/model-checker/properties/settling.ts';
import { drainGenerator } from '../harness/stepper/turns.ts';
import { applyOptions, createProgram, isUrl, type NodeWithWorkload } from './node-under-test.ts';

/** A scripted run, such as one recorded with `maelstate play`. */
export interface PlayedRun extends NodeWithWorkload {
  /** The steps, one per line, such as `start 3`, `ask n0 broadcast 7`, and `deliver n0 n1`. */
  choices: string;
  /**
   * Whether to skip a step whose message or timer doesn't exist, instead of throwing. Regression
   * tests set this, because a fix often removes the message or timer that caused the bug.
   */
  skipMissing?: boolean;
}

/**
 * Executes the scripted steps, then lets the cluster recover: partitions heal, killed nodes
 * restart, and all messages are delivered. As in `verify()`, a wait is not a violation if the model
 * checker finds a fault-free schedule that ends it. The nodes' warnings are emitted as process
 * warnings.
 *
 * @returns The invariant violations and the workload checker's findings. The array is empty if the
 *   run is correct. If the node uses promises, you must await the result.
 * @throws Error if a step is impossible, such as delivering a message that was never sent.
 * @example
 * const found = await play({ node, workload: 'broadcast', choices: 'start 3\nask n0 broadcast 7\nfire n0' });
 * expect(found).toEqual([]);
 */
export function play({
  node,
  options,
  workload,
  settings,
  view,
  choices,
  skipMissing,
}: Omit<PlayedRun, 'node'> & {
  /** The default export of the node's module, or the file URL of the output of `maelstate build`. */
  node: NodeDefinition | AnyStateMachine | URL;
}): string[] & PromiseLike<string[]> {
  const created = isUrl(node)
    ? applyOptions(loadBuiltFile(fileURLToPath(node.href)), options)
    : createProgram(node, options);
  const program = { ...created, ...(view && { view }) };
  const subject = createMachineTarget(
    program,
    withSettings(resolveTestWorkload({ workload }), settings),
    undefined,
    new NodeWarnings((text) => process.emitWarning(text)).log,
  );
  const canSettle = (steps: readonly string[]) =>
    drainGenerator(checkSettlingAfter(program, subject.workload, steps, 'ordered')) === 'settles';
  return checkScenario(subject, parseScenario(choices), skipMissing, canSettle);
}

/** Loads a built node, which would start to run if a test imported it. */
function loadBuiltFile(file: string): NodeDefinition {
  if (isBuilt(file, file)) return loadBuiltNode(file);
  throw new UsageError(`${file} is not a built node. Import it, and pass its default export.`);
}
