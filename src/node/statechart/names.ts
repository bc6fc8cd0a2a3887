import {
  isStateMachine,
  type BuiltinActionFields,
  type CompositeGuardFields,
} from '../xstate/internals.ts';

/**
 * A built-in action. maelstate's action creators, such as `reply`, set `chartName` as its diagram
 * label.
 */
type NamedAction = BuiltinActionFields & { chartName?: string };

/**
 * Function names that JavaScript infers from config keys. They don't count as user-defined names.
 */
const INFERRED_NAMES = new Set(['', 'actions', 'entry', 'exit', 'guard']);

/**
 * Returns an action's diagram label: its name or, for an unnamed built-in action, a summary such as
 * `assign count`.
 */
export function getActionLabel(action: unknown): string {
  if (typeof action !== 'function') return getReferenceName(action);
  const builtinAction = action as unknown as NamedAction;
  const creator = builtinAction.type?.replace('xstate.', '');
  const functionName = getFunctionName(action);
  if (creator === undefined) return functionName ?? 'action';
  if (builtinAction.chartName) return builtinAction.chartName;
  if (creator === 'emit' && getEventType(builtinAction.event) === 'send') return 'send';
  for (const inner of [builtinAction.assignment, builtinAction.collect, builtinAction.event]) {
    const innerName = typeof inner === 'function' && getFunctionName(inner);
    if (innerName) return innerName;
  }
  return [creator, ...getActionDetails(builtinAction)].join(' ');
}

/**
 * Like `getActionLabel`, and adds the message type to an inline `send` if it is a literal. Durable
 * actors store the labels of `getActionLabel`, so those can't change.
 */
export function getDetailedActionLabel(action: unknown): string {
  const label = getActionLabel(action);
  if (label !== 'send' || typeof action !== 'function') return label;
  const { event } = action as unknown as BuiltinActionFields;
  const type =
    typeof event === 'function' ? readMessageType(String(event)) : Object(event).body?.type;
  return typeof type === 'string' ? `send ${type}` : label;
}

/** Reads the `type` from the only `body: { … }` in some code, unless a spread can replace it. */
function readMessageType(code: string): string | undefined {
  const [, first, ...others] = code.split(/(?<![.\w])body\s*(?=:|,|\})/);
  if (first === undefined || others.length > 0) return undefined;
  let rest = /^:\s*\{([^]*)/.exec(first)?.[1] ?? '';
  const nested = /\{[^{}()[\]]*\}|\([^{}()[\]]*\)|\[[^{}()[\]]*\]/;
  while (/^[^}]*[{([]/.test(rest) && nested.test(rest)) rest = rest.replace(nested, '_');
  return /^(?:[^}]*,)?\s*type:\s*(["'`])([^"'`$]+)\1\s*(?:,(?![^}]*\.\.\.)|\})/.exec(rest)?.[2];
}

/**
 * Returns a guard's diagram label. Combined guards are written with `and`, `or`, and `not`.
 *
 * @param group encloses an operand that is itself a list of guards
 */
export function getGuardLabel(guard: unknown, group = (list: string) => `(${list})`): string {
  const format = (part: unknown, isOperand: boolean): string => {
    if (typeof part !== 'function') return getReferenceName(part);
    const name = getFunctionName(part) ?? 'guard';
    const operands = (part as CompositeGuardFields).guards?.map((operand) => format(operand, true));
    if (!operands) return name;
    if (name === 'not') return `not ${operands[0]}`;
    const list = operands.join(` ${name} `);
    return isOperand && operands.length > 1 ? group(list) : list;
  };
  return format(guard, false);
}

/** Returns the diagram label for actor logic: its name, machine ID, or function name. */
export function getLogicLabel(src: unknown): string {
  if (typeof src === 'string') return src;
  if (isStateMachine(src)) return src.id;
  const { config } = src as { config?: unknown };
  return (typeof config === 'function' && getFunctionName(config)) || 'actor';
}

/**
 * Returns whether an action is one that XState generates to start or cancel an `after` timer.
 * Diagrams omit these.
 */
export function isTimerAction(action: unknown): boolean {
  const { event, sendId } = action as Partial<BuiltinActionFields>;
  return String(sendId ?? getEventType(event)).startsWith('xstate.after.');
}

function getReferenceName(reference: unknown): string {
  return typeof reference === 'string' ? reference : (reference as { type: string }).type;
}

/**
 * Returns a function's user-defined name, if any, without the `$1` suffix that bundlers add to
 * duplicate names.
 */
function getFunctionName({ name }: { name: string }): string | undefined {
  return INFERRED_NAMES.has(name) ? undefined : name.replace(/\$\d+$/, '');
}

function getActionDetails({
  assignment,
  event,
  to,
  sendId,
  src,
  actorRef,
}: BuiltinActionFields): string[] {
  if (typeof assignment === 'object' && assignment !== null) {
    return [Object.keys(assignment).join(', ')];
  }
  const parts = [getSendTarget(to), getEventType(event), sendId, src, actorRef];
  return parts.filter((part) => typeof part === 'string');
}

/**
 * Returns the target of a `sendTo` action: a child ID or the machine name of a durable actor. If
 * the target is a function, this guesses a label such as `event.from` from its source code.
 */
function getSendTarget(to: unknown): unknown {
  if (typeof to !== 'function') return (to as { machine?: string } | undefined)?.machine ?? to;
  const text = String(to);
  const [, machine] = /\b(?:actorRef\)?\(|machine:)\s*(?:["'`])([^"'`]+)/.exec(text) ?? [];
  return machine ?? /=>\s*\(?((?:event|context)\.[\w.]+)/.exec(text)?.[1];
}

/**
 * Returns an event's type. If `event` is a function, this guesses the type from its source code.
 */
function getEventType(event: unknown): string | undefined {
  if (typeof event === 'function') return /\btype: ?(["'`])([^"'`]+)\1/.exec(String(event))?.[2];
  return (event as { type?: string } | undefined)?.type;
}
