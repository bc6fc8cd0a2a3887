import Schema from 'typebox/schema';
import type { AnyStateMachine } from 'xstate';
import {
  getOptionDefaults,
  type NodeDefinition,
  toNodeDefinition,
  type NodeProgram,
} from '../node/api/define-node.ts';
import { describeSchemaViolation } from '../harness/history/schema-error.ts';
import type { View } from '../node/api/view.ts';
import type { Workload } from '../harness/workloads/workload.ts';

// With `object`, a summary needs no standard field. `Omit` makes TypeScript compare the members
// instead of the type arguments, so that the default `unknown` also fits.
/** A `View` with any context and any additional fields. */
type AnyView = Omit<View<never, object>, never>;

/** The node under test. */
export interface NodeUnderTest {
  /** The default export of the node's module. */
  node: NodeDefinition | AnyStateMachine;
  /** Overrides for the node's default options. */
  options?: Record<string, unknown>;
}

/** The node under test and the workload to run against it. */
export interface NodeWithWorkload extends NodeUnderTest {
  /** The name of a built-in workload, or the default export of a custom workload module. */
  workload: string | Workload;
  /** The node module's `view` export, which can define invariants. */
  view?: AnyView;
  /** The workload's settings, such as `{ consistencyModels: ['read-committed'] }`. */
  settings?: Record<string, unknown>;
}

/** Creates a node's program from the module's default export. */
export function createProgram(
  exported: NodeDefinition | AnyStateMachine,
  options?: Record<string, unknown>,
): NodeProgram {
  const node = toNodeDefinition(exported);
  if (!node)
    throw new TypeError(
      'Invalid node. Pass the default export of the node module: a machine or the result of defineNode().',
    );
  return applyOptions(node, options);
}

/** Validates a node's options and creates its program. */
export function applyOptions(
  node: NodeDefinition,
  options: Record<string, unknown> = {},
): NodeProgram {
  const { properties } = node.options;
  const unknownOption = Object.keys(options).find((name) => !Object.hasOwn(properties, name));
  if (unknownOption !== undefined)
    throw new TypeError(`Unknown option "${unknownOption}" for node "${node.name}"`);
  const values = { ...getOptionDefaults(node.options), ...options };
  const validator = Schema.Compile(node.options);
  if (validator.Check(values)) return node.create(values);
  throw new TypeError(
    `Invalid options for node "${node.name}": ${describeSchemaViolation(validator, values)}`,
  );
}

// `instanceof` would fail for a URL from a test runner's sandbox.
export const isUrl = (value: unknown): value is URL =>
  typeof (value as URL | undefined)?.href === 'string';

/** Removes the options that are `undefined`, so that they don't replace their defaults. */
export function omitUndefined<T extends object>(options: T): T {
  return Object.fromEntries(
    Object.entries(options).filter(([, value]) => value !== undefined),
  ) as T;
}
