import Schema from 'typebox/schema';
import { describeSchemaViolation } from '../harness/history/schema-error.ts';
import { appendHint } from '../harness/scenario/findings.ts';
import { resolveTestWorkload } from '../harness/runner/test-options.ts';
import { withSettings } from '../harness/workloads/generators/settings.ts';
import { UsageError } from '../node/wire/usage-error.ts';
import { type Bounds, boundsSchema, DEFAULT_BOUNDS } from '../harness/model-checker/bounds.ts';
import { countDefaultOperations } from '../harness/model-checker/operations.ts';
import { describeEnd } from '../harness/model-checker/result.ts';
import { verifyCluster as verifyAll } from '../harness/model-checker/verify.ts';
import { createProgram, type NodeWithWorkload, omitUndefined } from './node-under-test.ts';

/**
 * Options for `verify()`. They match the flags of `maelstate verify`, and only `node` and
 * `workload` are required.
 */
export interface VerifiedCluster extends Partial<Bounds>, NodeWithWorkload {
  /** The maximum number of duplicated messages. Defaults to 0. */
  duplicates?: number;
}

/** The result of `verify()`. */
export interface Verification {
  /**
   * Whether the verdict is VALID: the search explored all interleavings within the bounds, and
   * every check passed.
   */
  complete: boolean;
  /** Why the verdict is UNKNOWN. Set if the result is neither `complete` nor has a `problem`. */
  reason?: string;
  /** The violation, if one was found. */
  problem?: string;
  /**
   * The shortest sequence of steps that leads to the violation. Pass it to `play()` as `choices`.
   */
  counterexample?: string;
  /**
   * The size of the search: the number of states, the number of transitions, and the maximum depth.
   */
  states: number;
  transitions: number;
  depth: number;
}

/**
 * Model-checks a small cluster. Explores every interleaving of messages, timers, client operations,
 * and faults, up to the given bounds. The nodes' warnings are emitted as process warnings.
 *
 * @throws Error if the workload is unknown, or a bound, setting, or node option is invalid.
 * @example
 * const { complete, counterexample, reason } = await verify({ node, workload: 'broadcast', drops: 1 });
 * assert.ok(complete, counterexample ?? reason);
 */
export async function verify({
  node,
  options,
  workload,
  settings,
  view,
  ...overrides
}: VerifiedCluster): Promise<Verification> {
  const bounds: Bounds = { ...DEFAULT_BOUNDS, ...(omitUndefined(overrides) as Partial<Bounds>) };
  const validator = Schema.Compile(boundsSchema);
  if (!validator.Check(bounds)) throw new UsageError(describeSchemaViolation(validator, bounds));
  const program = { ...createProgram(node, options), ...(view && { view }) };
  const tested = withSettings(resolveTestWorkload({ workload }), settings);
  bounds.operations = overrides.operations ?? countDefaultOperations(tested, bounds.nodeCount);
  const result = await verifyAll(program, tested, bounds);
  for (const warning of result.warnings) process.emitWarning(warning);
  const { end, choices, problem, hint, states, transitions, depth } = result;
  return {
    complete: end === 'complete',
    ...(problem !== undefined && {
      problem: appendHint(problem, hint),
      counterexample: choices?.join('\n'),
    }),
    ...(end !== 'complete' && problem === undefined && { reason: describeEnd(result) }),
    states,
    transitions,
    depth,
  };
}
