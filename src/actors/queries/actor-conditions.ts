import type { AnyStateMachine, AnyStateNode } from 'xstate';
import { definesState, getAllStates } from '../../node/statechart/paths.ts';
import { listStatePaths } from '../../node/statechart/state-value.ts';
import type { ActorFilter } from './actor-filter.ts';

/**
 * A filter in a form that a database can evaluate without the machine. Every actor that matches the
 * filter meets the conditions, but an actor can meet them without matching.
 */
export interface ActorConditions {
  status?: string | undefined;
  ignoresErrorWaits?: boolean | undefined;
  /** The name of a state that must be active, split at its dots. Adjacent segments can belong to one key. */
  state?: readonly string[] | undefined;
  /** The states that have the tag. `choices` are the positions in `path` whose parent isn't parallel. */
  tagged?: { path: readonly string[]; choices: number[] }[] | undefined;
  /** The context must contain one of `values` below properties with these names, in this order. */
  context?: { names: string[]; values: unknown[] }[];
}

export function toActorConditions(machine: AnyStateMachine, filter: ActorFilter): ActorConditions {
  const { state, tag, status, ignoresErrorWaits, context = {} } = filter;
  // A backslash escapes a dot in a state name.
  const path = state === undefined || state.includes('\\') ? undefined : state.split('.');
  // A list must see every actor in an unknown state, to tell a removed state from a misspelled one.
  if (state !== undefined && !definesState(machine, state)) {
    const names = listStatePaths(getAllStates(machine.root));
    // The beginning of a name with a dot can match too. See `createStateFilter`.
    return names.some((name) => name.startsWith(`${state}.`)) ? {} : { state: path };
  }
  return {
    status,
    ignoresErrorWaits,
    state: path,
    tagged: tag === undefined ? undefined : [...findTagged(machine.root, tag, [])],
    context: Object.entries(context).map(([contextPath, text]) => ({
      names: contextPath.split('.').filter((name) => name !== '*'),
      values: listValuesWithText(text),
    })),
  };
}

/** Returns the JSON values that a filter's text can stand for, such as `'7'` and `7`. */
function listValuesWithText(text: string): unknown[] {
  const numbers = Number.isFinite(Number(text)) ? [Number(text)] : [];
  return [text, true, false, null, ...numbers].filter((value) => String(value) === text);
}

function* findTagged(
  { tags, path, type, states }: AnyStateNode,
  tag: string,
  choices: number[],
): Generator<NonNullable<ActorConditions['tagged']>[number]> {
  if (tags.includes(tag)) return yield { path, choices };
  const childChoices = type === 'parallel' ? choices : [...choices, path.length];
  for (const child of Object.values(states)) yield* findTagged(child, tag, childChoices);
}
