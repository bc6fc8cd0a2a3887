import type { AnyEventObject, AnyMachineSnapshot } from 'xstate';
import {
  listDescriptors,
  machineDefinesEvent,
  matchesAnyDescriptor,
} from '../../../node/statechart/events.ts';
import { isRpcError, RpcError } from '../../../node/api/rpc-error.ts';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import type { ActorCommand } from '../../requests/actor-requests.ts';
import {
  getErrorMessage,
  getRejectionMessage,
  getMessageAndStack,
} from '../../masking/describe-error.ts';
import type { ActorSystem } from '../../system/actor-system.ts';
import { validateActorRequest } from '../../requests/validate-request.ts';
import type { ActorUpdate, HostEnvironment } from '../environment/host-environment.ts';
import type {
  HostedActorsState,
  PersistedChange,
  DeliveryUpdates,
} from '../../state/stored-state.ts';
import { unwrapMachineError } from './machine-error.ts';
import { unpack } from '../../values/serialization.ts';
import { checkCreateByEvent } from '../../requests/errors.ts';
import { MigrationBlockedError } from '../../system/restore.ts';
import { renameDeliveredEvent } from '../../migration/snapshot/pending-events.ts';
import { getActorStatus, isWaitingAfterError, stringifyStateValue } from '../../state/states.ts';
import {
  type Arrival,
  type Delivery,
  getPendingRejection,
  mayHaveDiscardedRejection,
} from '../../store/deliveries.ts';
import { isLater } from '../environment/definition.ts';
import { decodeSentEvent } from '../../state/delivery.ts';
import { getRootActorSessionId } from '../../api/reference.ts';
import { UNDELIVERED, type Undelivered } from '../../api/undelivered-event.ts';
import { takeStart } from '../../../node/wire/quote.ts';

/** Limit on the reason for a rejection, in characters. Both the sender and the receiver store it. */
const MAX_REASON_LENGTH = 4000;

/** Stands for the receiver's ID in a stored rejection, which outlives the erasure of that actor. */
const ID_PLACEHOLDER = '<actor ID>';

const WAITS_FOR_DEPLOYMENT =
  'The receiver runs an earlier definition of the machine than the one that sent the event. The event is delivered when the deployment reaches the receiver.';
const ROLLED_BACK =
  'The definition of the machine that sent the event was rolled back. Resend the event if the current definition handles it correctly, or deploy one that does.';
const OUTCOME_UNKNOWN =
  "The receiver has processed this event, but no longer knows whether it accepted or rejected it. Check the receiver's state or history, compensate for the event if it was rejected, and then drop it.";

/** The command that a sender's service uses to deliver an event. */
type ReceiveCommand = Extract<ActorCommand, { type: 'receive' }>;

/** A delivery that is being processed. */
interface IncomingDelivery {
  command: ReceiveCommand;
  environment: HostEnvironment;
  /** The record that marks the delivery as processed. It is committed with the outcome. */
  arrival: Arrival;
}

/** An internal command that notifies an actor that an event it sent was rejected. */
export interface RejectionCommand {
  type: 'refused';
  id: string;
  delivery: Delivery;
  problem: string;
}

/**
 * The receiver's response to a delivery. If no outcome field is set, the delivery was a duplicate.
 */
export interface DeliveryResponse {
  /** Whether a transition handled the event. */
  taken?: boolean;
  /** The reason for a rejection. The sender doesn't retry automatically. */
  refused?: string;
  /** The reason that the receiver is temporarily blocked. The sender retries. */
  waits?: string;
  /** Set with `waits` if only the events of the sender's definition must wait. */
  isDefinitionLater?: true;
}

/**
 * Updates the command's actor and commits the result. The extra fields and records are written only
 * if the update returns `true`.
 */
export type ActorStepRunner = (
  update: ActorUpdate,
  fields?: Partial<PersistedChange>,
  deliveryUpdates?: DeliveryUpdates,
) => Promise<AnyMachineSnapshot>;

/** Replaces an actor's ID wherever it isn't part of a longer word. */
const omitActorId = (reason: string, id: string): string =>
  reason.replaceAll(id, (_, at: number) =>
    /[a-z\d]/i.test(reason.charAt(at - 1) + reason.charAt(at + id.length)) ? id : ID_PLACEHOLDER,
  );

/** Returns the `to` field of an input for a child, or `undefined` if the input is for the root actor. */
function getChildTarget(sessionId: string | undefined): { to: string } | undefined {
  const isRoot = sessionId === undefined || getRootActorSessionId(sessionId) === sessionId;
  return isRoot ? undefined : { to: sessionId };
}

/**
 * Returns the response for a duplicate delivery, or `undefined` if the delivery is new.
 *
 * @throws RpcError if the outcome is unknown. Senders of every release then keep the event pending.
 *   A dead letter could be resent, which might apply the event twice.
 */
function findPreviousResponse(
  { arrived, earlierArrived }: HostedActorsState,
  { id, stream, number }: ReceiveCommand,
): DeliveryResponse | undefined {
  const previous = arrived.get(stream) ?? earlierArrived.get(stream);
  if (!previous?.numbers.some(([first, last]) => first <= number && number <= last))
    return undefined;
  const refused = previous.refused[number]?.replaceAll(ID_PLACEHOLDER, () => id);
  if (refused !== undefined) return { refused: takeStart(refused, MAX_REASON_LENGTH) };
  if (mayHaveDiscardedRejection(previous, number))
    throw new RpcError('precondition-failed', OUTCOME_UNKNOWN);
  return {};
}

/**
 * Processes an event from another durable actor. Duplicate deliveries are acknowledged but not
 * applied again.
 */
export async function receiveDelivery(
  command: ReceiveCommand,
  environment: HostEnvironment,
  runStep: ActorStepRunner,
): Promise<DeliveryResponse> {
  const { name, machine, module, state, writer, definitions } = environment;
  const { id, stream, number, from, sessionId, definition } = command;
  // The sender stored this event, so its errors keep their classes like any other stored error.
  const sent: AnyEventObject = unpack(command.packed);
  const arrival = { stream, number, from: from.machine, type: String(sent?.type) };
  const incoming = { command, environment, arrival };

  const previous = findPreviousResponse(state(), command);
  if (previous) {
    await writer.confirmOwnership();
    return previous;
  }
  if (definition && definitions && isLater(definition, definitions.own)) {
    if (await definitions.isRolledBack(definition)) return reject(incoming, ROLLED_BACK);
    return { waits: WAITS_FOR_DEPLOYMENT, isDefinitionLater: true };
  }
  const type = renameDeliveredEvent(arrival.type, command, machine, module?.renamed);
  if (type === null) return ignore(incoming); // The `renamed` export drops this event type.
  const isRenamed = type !== arrival.type;
  const event = isRenamed ? { ...sent, type } : sent;

  const actor = state().actors.get(id);
  if (actor && getActorStatus(machine, actor) === 'error') return waitForRetry(incoming);
  try {
    const send = { ...command, type: 'send' } as const;
    if (!getChildTarget(sessionId) && !isRenamed) validateActorRequest(name, machine, send);
    if (!actor && sessionId === undefined) checkCreateByEvent(machine, send, module?.createOn);
  } catch (error) {
    return reject(incoming, getErrorMessage(error));
  }
  // A reference with a `sessionId` names one instance of the actor, so it can't create another.
  if (!actor && sessionId !== undefined)
    return reject(incoming, `Actor ${name}/${id} no longer exists`);
  return applyEvent(incoming, event, runStep, { isNewActor: !actor });
}

/** Runs the receiver's step for a valid delivery, and records the outcome. */
async function applyEvent(
  incoming: IncomingDelivery,
  event: AnyEventObject,
  runStep: ActorStepRunner,
  { isNewActor }: { isNewActor: boolean },
): Promise<DeliveryResponse> {
  const { command, environment, arrival } = incoming;
  const { name, module, now } = environment;
  const { id, key, from, sessionId } = command;
  let problem: string | undefined;
  let taken = false;
  const update: ActorUpdate = (system) => {
    problem = findReceiverProblem(system, sessionId, event);
    if (problem === undefined)
      taken = system.handle({ at: now(), event, key, ...getChildTarget(sessionId) });
    return taken;
  };
  try {
    const { status } = await runStep(update, { arrival, from: { ...from, key } });
    if (taken) return { taken };
    if (status === 'error') return waitForRetry(incoming);
    if (isNewActor)
      problem ??= `does not exist, and its initial state does not handle "${event.type}"`;
    if (problem !== undefined) return await reject(incoming, `Actor ${name}/${id} ${problem}`);
    return await ignore(incoming);
  } catch (error) {
    if (error instanceof MigrationBlockedError) return { waits: `${name}/${id}: ${error.message}` };
    if (isRpcError(error)) throw error;
    const cause = getRejectionMessage(unwrapMachineError(error), module?.redact);
    const reason = `Actor ${name}/${id} threw while processing the event, so the event was rejected: ${cause}`;
    return reject(incoming, reason);
  }
}

/** Returns why an actor or its child can't receive an event, as a phrase that follows the actor's name. */
function findReceiverProblem(
  system: ActorSystem,
  sessionId: string | undefined,
  event: AnyEventObject,
): string | undefined {
  const isRootRunning = system.getRunningLogic() !== undefined;
  if (
    isRootRunning &&
    sessionId !== undefined &&
    !system.getRunningLogic(getRootActorSessionId(sessionId))
  )
    return 'was replaced by a new actor with the same ID';
  const isChild = getChildTarget(sessionId) !== undefined;
  const logic = system.getRunningLogic(sessionId);
  if (!logic) {
    if (isChild && isRootRunning) return 'has stopped the child actor that the event was sent to';
    return `has finished in state "${stringifyStateValue(system.snapshot.value)}"`;
  }
  if (isChild && isStateMachine(logic) && !machineDefinesEvent(logic, event.type))
    return `has a child machine "${logic.id}" that does not define event type "${event.type}"`;
  return undefined;
}

/** Records a rejection, so that a duplicate of the delivery gets the same response. */
async function reject(
  { command, environment, arrival }: IncomingDelivery,
  reason: string,
): Promise<DeliveryResponse> {
  const refusal = takeStart(omitActorId(reason, command.id), MAX_REASON_LENGTH);
  await environment.writer.recordDeliveries({ arrivals: [{ ...arrival, refusal }] });
  return { refused: takeStart(reason, MAX_REASON_LENGTH) };
}

/** Accepts a delivery that has no effect. */
async function ignore({ environment, arrival }: IncomingDelivery): Promise<DeliveryResponse> {
  await environment.writer.recordDeliveries({ arrivals: [{ ...arrival, isIgnored: true }] });
  return { taken: false };
}

/** Tells the sender to keep the delivery pending while its receiver is failed. */
const waitForRetry = ({ command, environment }: IncomingDelivery): DeliveryResponse => ({
  waits: `Actor ${environment.name}/${command.id} has failed and cannot receive events until it is retried or deleted`,
});

/** Returns whether a machine handles `maelstate.undelivered`. A bare `*` wildcard doesn't count. */
const handlesUndelivered = (logic: unknown) =>
  isStateMachine(logic) &&
  matchesAnyDescriptor(listDescriptors(logic), UNDELIVERED, { ignoreCatchAll: true });

/**
 * Notifies an actor that an event it sent was rejected. If the actor doesn't handle the
 * notification, the delivery becomes a dead letter.
 *
 * @returns `isOver: false` if the actor is failed, is waiting, or runs an earlier
 *   definition than the one that sent the event, so the caller must try again later.
 */
export async function notifyUndelivered(
  command: RejectionCommand,
  environment: HostEnvironment,
  runStep: ActorStepRunner,
): Promise<{ isOver: boolean }> {
  const { id, delivery, problem } = command;
  const { machine, state, writer, definitions } = environment;
  const { key, from, definition } = delivery;
  const updateEntry = (fields: Partial<Delivery>) =>
    writer.recordDeliveries({
      settled: [{ id, key, next: { ...delivery, rejection: undefined, ...fields } }],
    });
  // Stores the rejection, because the wait can outlast this owner and the receiver's record of it.
  const postpone = async () => {
    const stored = state()
      .sent.get(id)
      ?.find((entry) => entry.key === key);
    if (stored && getPendingRejection(stored) === undefined)
      await updateEntry({ rejection: { key, reason: problem } });
    return { isOver: false };
  };
  if (definition && definitions && isLater(definition, definitions.own)) {
    if (!(await definitions.isRolledBack(definition))) return postpone();
    // The handler could misread the event. Only an operator can decide to resend it to this definition.
    await updateEntry({ problem: ROLLED_BACK, definition: undefined });
    return { isOver: true };
  }
  const actor = state().actors.get(id);
  if (actor && (getChildTarget(from) || handlesUndelivered(machine))) {
    // Try to resume the actor. If its step fails again, it keeps waiting with the stored reason.
    if (isWaitingAfterError(actor)) await runStep(() => true).catch(() => {});
    const status = getActorStatus(machine, state().actors.get(id) ?? actor);
    if (status === 'error' || status === 'waiting') return postpone();
    if (await sendNotification(command, environment, runStep)) return { isOver: true };
    // An expired timer can have failed the actor before it got the notification.
    if (state().actors.get(id)?.status === 'error') return postpone();
  }
  await updateEntry({ problem });
  return { isOver: true };
}

/** Returns whether the sender handled `maelstate.undelivered`, which removes the delivery from the outbox. */
async function sendNotification(
  { id, delivery, problem }: RejectionCommand,
  { now, logActor }: HostEnvironment,
  runStep: ActorStepRunner,
): Promise<boolean> {
  const { key, from, to } = delivery;
  const event: Undelivered = {
    type: UNDELIVERED,
    event: decodeSentEvent(delivery),
    to: { ...to },
    reason: problem,
  };
  let wasHandled = false;
  const update: ActorUpdate = (system) => {
    wasHandled =
      handlesUndelivered(system.getRunningLogic(from)) &&
      system.handle({ at: now(), event, ...getChildTarget(from) });
    return wasHandled;
  };
  try {
    await runStep(update, undefined, { settled: [{ id, key }] });
    return wasHandled;
  } catch (error) {
    if (isRpcError(error)) throw error;
    const cause = getMessageAndStack(unwrapMachineError(error));
    logActor(id, `Cannot process ${UNDELIVERED}: ${cause}`, 'error');
    return false; // The handler threw, so nothing was changed.
  }
}
