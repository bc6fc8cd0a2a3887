import type { AnyEventObject } from 'xstate';
import { isRpcError, RpcError } from '../../../node/api/rpc-error.ts';
import { getKeyTime, KEY_TOLERANCE_MS } from '../../../service/common/unique-id.ts';
import { getMessageAndStack } from '../../masking/describe-error.ts';
import {
  receiveDelivery,
  notifyUndelivered,
  type ActorStepRunner,
  type RejectionCommand,
} from './receive.ts';
import { RejectedWriteError } from '../environment/actor-writer.ts';
import type { HostEnvironment } from '../environment/host-environment.ts';
import type { ActorCommand } from '../../requests/actor-requests.ts';
import { decodePayload } from '../../values/serialization.ts';
import { toActorView, toStoredActorView } from '../../queries/actor-view.ts';
import { auditActor } from '../../queries/audit.ts';
import { INTERVAL_MS as ERASURE_INTERVAL_MS } from '../../store/erasure.ts';
import {
  findPreviousResult,
  type IdempotencyRecord,
  mayArriveAgain,
} from '../../requests/idempotency.ts';
import {
  assertKeyWithinStateLimit,
  checkCreateByEvent,
  createActorNotFoundError,
  createKeyTimeError,
} from '../../requests/errors.ts';
import type { PersistedActor } from '../../state/persisted-actor.ts';
import { stringifyStateValue, getActorStatus, ignoreErrorWait } from '../../state/states.ts';
import { MigrationBlockedError } from '../../system/restore.ts';
import { unwrapMachineError } from './machine-error.ts';

const STOP_EVENT = { type: 'xstate.stop' };

const TEST_REQUEST_ERROR =
  'A running service rejects test requests (audit, or start with hasJournal), because they seed Math.random and crypto. To test a machine, run maelstate test with --bin.';

/**
 * Executes a command and returns the response. A command whose idempotency key was already applied
 * isn't executed again.
 */
export async function handleActorCommand(
  command: ActorCommand | RejectionCommand,
  receipt: IdempotencyRecord | undefined,
  environment: HostEnvironment,
  runStep: ActorStepRunner,
): Promise<object> {
  if (command.type === 'receive') {
    // The sender requires its delivery key in the response as an acknowledgment.
    return { ...(await receiveDelivery(command, environment, runStep)), delivery: command.key };
  }
  if (command.type === 'refused') return notifyUndelivered(command, environment, runStep);
  const { machine, state, writer, now } = environment;
  const { id } = command;
  const actor = state().actors.get(id);
  const seedsRandom = command.type === 'audit' || (command.type === 'start' && command.hasJournal);
  const isRealService = environment.isShuttingDown !== undefined;
  if (seedsRandom && isRealService && !process.env['MAELSTATE_TEST'])
    throw new RpcError('not-supported', TEST_REQUEST_ERROR);
  const previousResult = findPreviousResult(receipt, state(), now);
  if (previousResult) {
    // The earlier attempt was unhandled, so its response is the initial state of a missing actor.
    if (previousResult.isProvisional && !actor && command.type === 'send')
      return handleSend(command, environment, () => runStep(() => false));
    await writer.confirmOwnership();
    return respondToDuplicate(command, environment, previousResult);
  }
  const keyTime = getKeyTime(command.key);
  // No erasure has dropped a key of this actor since the actor was created.
  const erasedAt = Math.min(
    state().keysErasedAt ?? -Infinity,
    actor ? (actor.beganAt ?? 0) : Infinity,
  );
  const mayBeErased = keyTime - KEY_TOLERANCE_MS < erasedAt;
  if (command.repeated_after_ms !== undefined) {
    if (keyTime >= 0) await checkRetryTime(command, keyTime, mayBeErased, environment);
  } else if (mayBeErased || (keyTime >= 0 && receipt?.isRetry)) {
    // The record checked the time on arrival, so the time in the queue doesn't count.
    // The sender's next key gets the reported time, which must pass both checks.
    throw createKeyTimeError(command, Math.max(now(), erasedAt + KEY_TOLERANCE_MS), true);
  }
  const storesKey = command.type === 'send' || command.type === 'retry' || mayArriveAgain(command);
  if (receipt && storesKey && environment.isFull?.())
    assertKeyWithinStateLimit(command, receipt, state(), environment.source?.hasManyKeys);
  if (command.type === 'send') return handleSend(command, environment, runStep);
  if (command.type === 'start')
    return { isNew: !actor, ...toActorView(machine, await runStep(() => !actor)) };
  if (!actor) throw createActorNotFoundError(id);
  switch (command.type) {
    case 'wake':
      return toActorView(machine, await runStep(() => false));
    case 'audit':
      await writer.confirmOwnership();
      return auditActor(machine, id, actor, now());
    case 'retry':
      return handleRetry(id, actor, environment, runStep);
    case 'end':
      return handleEnd(command, actor, environment, runStep, receipt);
  }
}

/**
 * Rejects a retry whose generated key may have been stored and dropped. No attempt applies while its key is
 * from the future, so a key's time limits how early it was stored, whatever the sender's clock shows.
 */
async function checkRetryTime(
  command: ActorCommand,
  keyTime: number,
  mayBeErased: boolean,
  { source, state, now }: HostEnvironment,
): Promise<void> {
  const since = keyTime - KEY_TOLERANCE_MS;
  const { evictedUntil = -Infinity, erasure } = state();
  const droppedUntil = Math.max(evictedUntil, (erasure?.doneAt ?? 0) - ERASURE_INTERVAL_MS);
  const isRejected = mayBeErased || since > now() || since <= droppedUntil;
  if (!isRejected && !(await source?.mayHaveExpiredKeys(since))) return;
  // A sender replaces a key that it finds was never timely, which is wrong if an earlier retry's record is gone.
  const isFinal = mayBeErased || (command.repeated_after_ms ?? 0) > KEY_TOLERANCE_MS;
  const maxTime = isFinal ? keyTime + KEY_TOLERANCE_MS : Infinity;
  throw createKeyTimeError(command, Math.min(now(), maxTime), false);
}

async function handleSend(
  command: ActorCommand & { type: 'send' },
  environment: HostEnvironment,
  runStep: ActorStepRunner,
) {
  const { machine, module, state, now } = environment;
  const { id, key } = command;
  if (!state().actors.get(id)) checkCreateByEvent(machine, command, module?.createOn);
  const event = decodePayload(command) as AnyEventObject;
  let taken = false;
  assertNotFailed(environment, id);
  const snapshot = await runStep((system) => {
    assertNotFailed(environment, id); // An expired timer can have failed the actor since.
    const isApplied = system.handle({ at: now(), event, key });
    taken = isApplied && !system.hasOnlyIncidentalEffects;
    return isApplied;
  });
  return { taken, ...toActorView(machine, snapshot) };
}

async function handleRetry(
  id: string,
  actor: PersistedActor,
  { machine }: HostEnvironment,
  runStep: ActorStepRunner,
) {
  if (actor.status === 'error') return toActorView(machine, await runStep(() => true));
  const status = getActorStatus(machine, actor);
  const detail =
    status === 'waiting' ? ` (blocked in state "${stringifyStateValue(actor.value)}")` : '';
  throw new RpcError(
    'abort',
    `Cannot retry actor "${id}" because it has not failed. Its status is "${status}"${detail}.`,
  );
}

/** Stops an active actor, and deletes any other actor. */
async function handleEnd(
  { id, onlyIfActive }: ActorCommand & { type: 'end' },
  actor: PersistedActor,
  environment: HostEnvironment,
  runStep: ActorStepRunner,
  idempotencyRecord: IdempotencyRecord | undefined,
) {
  const { machine, state, writer, now } = environment;
  if (onlyIfActive) assertActive(getActorStatus(machine, actor));
  // An actor that waits after an error may be able to run by now, so it gets to stop too.
  if (getActorStatus(machine, ignoreErrorWait(actor)) !== 'active')
    await writer.deleteActor(id, idempotencyRecord);
  else {
    const stopping = runStep((system) => {
      if (onlyIfActive) assertActive(system.snapshot.status); // An expired timer can have ended it.
      system.handle({ at: now(), event: STOP_EVENT });
      return true;
    });
    const { status } = await stopping.catch((error) => {
      if (isRpcError(error) || error instanceof RejectedWriteError) throw error;
      if (onlyIfActive && error instanceof MigrationBlockedError) assertActive('waiting');
      const text = `Deleting the actor because it failed while stopping: ${getMessageAndStack(unwrapMachineError(error))}`;
      if (!(error instanceof MigrationBlockedError)) environment.logActor(id, text, 'error');
      return { status: 'error' };
    });
    // The actor failed while stopping, so delete it.
    if (status === 'error') await writer.deleteActor(id, idempotencyRecord);
  }
  return { isGone: !state().actors.get(id) };
}

function assertActive(status: string): void {
  if (status === 'active') return;
  throw new RpcError('precondition-failed', `Not stopped, because its status is now ${status}`);
}

function assertNotFailed({ state }: HostEnvironment, id: string): void {
  if (state().actors.get(id)?.status !== 'error') return;
  const text = `Actor "${id}" has failed and cannot receive events until it is retried or deleted. Fix the cause, run maelstate retry, and send the event again.`;
  throw new RpcError('abort', text);
}

/** Builds the response to a duplicate command from the actor's current state. */
function respondToDuplicate(
  { type, id }: ActorCommand,
  { machine, state }: HostEnvironment,
  { taken, beganAt }: { taken: boolean; beganAt?: number },
): object {
  const actor = state().actors.get(id);
  const wasReplaced = actor !== undefined && beganAt !== undefined && beganAt !== actor.beganAt;
  if (type === 'end') return { isGone: !actor || wasReplaced };
  const result = { ...(type === 'send' && { taken }), ...(type === 'start' && { isNew: taken }) };
  if (actor && !wasReplaced) return { ...result, ...toStoredActorView(machine, actor) };
  const outcome = wasReplaced ? 'replaced by a new actor with the same ID' : 'deleted';
  throw new RpcError(
    'key-does-not-exist',
    `This request was already processed, but actor "${id}" has since been ${outcome}`,
  );
}
