import type { AnyStateMachine } from 'xstate';
import { seeded } from '../../node/api/random.ts';
import { describeConfig } from '../../node/statechart/describe-config.ts';
import { stringifyForDisplay } from '../display-json.ts';

/** Serializes a machine's configuration as JSON, with implementations replaced by their names. */
export function formatMachineJson(machine: AnyStateMachine): string {
  const { id, context: _context, ...chart } = describeConfig(machine);
  return `${stringifyForDisplay({ id, context: getInitialContext(machine), ...chart }, 2)}\n`;
}

/**
 * Returns the initial context without the fields that the runtime provides. Returns `undefined` if
 * the context function requires other input.
 */
function getInitialContext({ config: { context } }: AnyStateMachine): unknown {
  if (typeof context !== 'function') return context;
  const input = { nodeId: 'n0', nodeIds: ['n0'], incarnation: 1, random: seeded(1), now: () => 0 };
  try {
    const initialContext = context({ input } as never);
    const ownEntries = Object.entries(initialContext).filter(
      ([name]) => !Object.hasOwn(input, name),
    );
    return Object.fromEntries(ownEntries);
  } catch {
    return undefined;
  }
}

/**
 * Formats a machine as a `createMachine()` call, the only format that the Stately editor imports.
 */
export function formatMachineCode(machine: AnyStateMachine): string {
  return `createMachine(${formatMachineJson(machine).trimEnd()});\n`;
}
