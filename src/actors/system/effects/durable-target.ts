import { inspect } from 'node:util';
import type { AnyEventObject } from 'xstate';
import { isXStateEvent, machineDefinesEvent } from '../../../node/statechart/events.ts';
import { quote } from '../../../node/wire/quote.ts';
import { getCurrentSnapshot } from '../../../node/xstate/actor-internals.ts';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import { parseActorReference, type Reference } from '../../api/reference.ts';
import type { SentEvent } from '../../store/deliveries.ts';
import { isActor } from '../../values/is-actor.ts';
import { stringifyStateValue } from '../../state/states.ts';
import type { SystemActor } from '../../state/system-actor.ts';

/** Traffic counters keep machine names and event types forever, and a user can supply both. */
const MAX_COUNTED_NAME_LENGTH = 1000;

/** The durable actor that receives an event, and the `sessionId` of the sender. */
export type DurableRoute = Pick<SentEvent, 'to' | 'from'>;

/** Returns the stored `target` of a timer that sends its event to a durable actor. */
export const encodeDurableTarget = (route: DurableRoute): string => JSON.stringify(route);

/** Parses the `target` of a timer. Returns `undefined` if it is a `sessionId` in the timer's own system. */
export const parseDurableTarget = (target: string): DurableRoute | undefined =>
  target.startsWith('{') ? JSON.parse(target) : undefined;

/**
 * Returns the reference to the durable actor that a `sendTo` targets, or `undefined` if the target
 * is in the same system.
 *
 * @throws TypeError if the target is not a valid actor
 */
export function resolveDurableTarget(
  source: SystemActor | undefined,
  target: unknown,
  { type }: AnyEventObject,
): Reference | undefined {
  const to = parseActorReference(target);
  // The outbox stores the type as JSON, and a machine can forward an event that a user supplied.
  if (to && typeof type !== 'string')
    throw new TypeError(`Cannot send an event to ${to.machine}/${to.id}: its type is not a string`);
  if (to && Math.max(to.machine.length, type.length) > MAX_COUNTED_NAME_LENGTH) {
    throw new TypeError(
      `Cannot send ${quote(type)} to the machine ${quote(to.machine)}: the type and the name can each have at most ${MAX_COUNTED_NAME_LENGTH} characters`,
    );
  }
  if (to || !source || (isActor(target) && target !== source)) return to;
  const { logic, id } = source;
  const isItself = isActor(target);
  // If the target is undefined, XState sends the event to the sender.
  if (
    isItself &&
    (isXStateEvent(type) || !isStateMachine(logic) || machineDefinesEvent(logic, type))
  )
    return undefined;
  const problem = isItself
    ? "itself, because it doesn't handle that event type"
    : `${inspect(target, { depth: 1 })}, because that value is not an actor`;
  const { value } = getCurrentSnapshot(source);
  const sender = value === undefined ? id : `${id} in state ${stringifyStateValue(value)}`;
  throw new TypeError(
    `Actor ${sender} cannot send "${type}" to ${problem}. The target of sendTo must be a child, a reference received in an event, or { machine, id }.`,
  );
}
