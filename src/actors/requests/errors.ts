import type { AnyStateMachine, StateValue } from 'xstate';
import { definesState } from '../../node/statechart/paths.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import { withDetails } from '../../node/wire/error-details.ts';
import { clip } from '../../node/wire/quote.ts';
import { formatRejection } from '../../service/common/unique-id.ts';
import type { ActorCommand } from './actor-requests.ts';
import { getRejectionMessage } from '../masking/describe-error.ts';
import type { MachineModule } from '../api/machine-module.ts';
import { decodePayload } from '../values/serialization.ts';
import { isGeneratedKey, KEYS_PER_GENERATION } from '../store/idempotency-keys.ts';
import type { HostedActorsState } from '../state/stored-state.ts';
import type { IdempotencyRecord } from './idempotency.ts';
import type { PersistedActor } from '../state/persisted-actor.ts';
import { stringifyStateValue } from '../state/states.ts';

/** Creates the retryable error for a command that reached a node that doesn't own the actors. */
export const createNotOwnerError = (
  reason = 'This node does not currently own the actors. Retry the request.',
) => new RpcError('temporarily-unavailable', reason);

/** The outcome of a request is unknown, although nothing is wrong with the storage. */
export class EvictedKeyError extends RpcError {}

/** Rejects an attempt for the time in its generated key. See `KeyClock`. */
export function createKeyTimeError({ id, key }: ActorCommand, now: number, isFirst: boolean) {
  const rejection = formatRejection(key, now);
  const text = isFirst
    ? `Actor "${id}" did not process the request, because its generated idempotency key doesn't have the service's time. Send the request again. ${rejection}`
    : `The service can't tell from the generated idempotency key whether actor "${id}" has processed this request. Check the actor's state before you send it again. ${rejection}`;
  const error = isFirst ? new RpcError('abort', text) : new EvictedKeyError('timeout', text);
  return withDetails(error, { rejected_key: key, now: Math.floor(now) });
}

/** Creates the error for an actor that was never created or was deleted. */
export const createActorNotFoundError = (id: string) =>
  new RpcError('key-does-not-exist', `Actor "${id}" not found`);

/** Creates the `abort` error returned when the machine throws while processing a command. */
export function createMachineFailureError(
  machine: AnyStateMachine,
  command: ActorCommand,
  before: PersistedActor | undefined,
  error: unknown,
): RpcError {
  const { type, id } = command;
  const subject = `Machine "${machine.id}"${before ? ` in state "${stringifyStateValue(before.value)}"` : ''}`;
  const operation =
    type === 'send'
      ? `event "${(decodePayload(command) as { type: string }).type}"`
      : `the ${type} request for actor "${id}"`;
  const isInputMissing = !before && (type !== 'start' || decodePayload(command) === undefined);
  const remedy =
    type === 'start' && command.hasJournal
      ? 'export samples.inputs from the machine module'
      : 'pass an input with PUT or client.start()';
  const hint =
    isInputMissing && readsInput(machine)
      ? ` (the machine reads its input, but none was provided; ${remedy})`
      : '';
  const text = `failed to process ${operation}, so nothing was changed: ${getRejectionMessage(error)}${hint}`;
  return new RpcError('abort', `${subject} ${text}`);
}

/**
 * Checks whether an event is allowed to create an actor that doesn't exist yet.
 *
 * @throws RpcError if the request or the module's `createOn` export forbids creating the actor.
 */
export function checkCreateByEvent(
  machine: AnyStateMachine,
  { id, onlyIfThere }: ActorCommand & { type: 'send' },
  createOn: MachineModule['createOn'],
): void {
  if (onlyIfThere)
    throw new RpcError(
      'precondition-failed',
      `Actor "${id}" not found, and the request requires an existing actor`,
    );
  if (createOn === 'PUT') {
    const text = `Actor "${id}" not found. This machine sets createOn = 'PUT', so create the actor with PUT or client.start() first.`;
    throw new RpcError('key-does-not-exist', text);
  }
  if (createOn === 'event' || !readsInput(machine)) return;
  const text = `Actor "${id}" not found. Machine "${machine.id}" reads its input, so create the actor with PUT or client.start() first. If the input is optional, add export const createOn = 'event'.`;
  throw new RpcError('key-does-not-exist', text);
}

/** Matches a read of `input` from the first parameter, but not a key of the context with that name. */
const INPUT_READ =
  /^[^(]*\(\s*\{[^)]*\binput\b|\binput\b[^{}]*\}\s*=(?![=>])|^(?:[^(=]*\()?\s*([\w$]+)[^]*(?<![\w$.])\1(?:\??\.input\b|\[.input.\])/;

/** Guesses whether a machine's context factory reads `input` by searching the function's source. */
function readsInput({ config: { context } }: AnyStateMachine): boolean {
  return typeof context === 'function' && INPUT_READ.test(String(context));
}

/**
 * Number of characters by which one command can still grow an actor after the state limit is
 * reached. This lets existing actors finish.
 */
const MAX_GROWTH_WHEN_FULL = 1000;

/**
 * Checks a write while the state is at its size limit.
 *
 * @param sentLength the length of the events that the write adds to the outbox
 * @throws RpcError if the write creates an actor or grows one by more than `MAX_GROWTH_WHEN_FULL`.
 */
export function assertWithinStateLimit(
  id: string,
  before: PersistedActor | undefined,
  after: PersistedActor,
  sentLength: number,
): void {
  const growth = after.text.length + sentLength - (before?.text.length ?? 0);
  if (before && growth <= MAX_GROWTH_WHEN_FULL) return;
  const problem = `Actor "${id}" cannot grow by more than ${MAX_GROWTH_WHEN_FULL} characters, including the events that it sends`;
  throw createStateLimitError(before ? problem : `Cannot create actor "${id}"`);
}

/**
 * Checks a request that can store its idempotency key while the state is at its size limit. The stored
 * key repeats the actor ID, and a retry stores its key even if it has no effect.
 *
 * @throws RpcError if the key would be stored without an actor, is longer than `MAX_GROWTH_WHEN_FULL`,
 *   or would add to too many keys that only time removes.
 */
export function assertKeyWithinStateLimit(
  { id, repeated_after_ms }: ActorCommand,
  { key, isRetry }: IdempotencyRecord,
  { actors, keys }: HostedActorsState,
  hasManyKeys = keys.size > KEYS_PER_GENERATION,
): void {
  if (!actors.get(id)) {
    if (repeated_after_ms === undefined) return;
    throw createStateLimitError(`Cannot create actor "${clip(id)}"`);
  }
  if (key.length > MAX_GROWTH_WHEN_FULL) {
    throw createStateLimitError(
      `Cannot store an idempotency key and actor ID of more than ${MAX_GROWTH_WHEN_FULL} characters`,
    );
  }
  // A retry that joins a queued attempt changes the command, but not its record.
  const isRetained = isRetry || repeated_after_ms !== undefined || !isGeneratedKey(key);
  if (isRetained && hasManyKeys)
    throw createStateLimitError('Cannot retain another idempotency key for --key-retention');
}

const createStateLimitError = (problem: string) =>
  new RpcError(
    'abort',
    `${problem}: the total size of all actors has reached the limit. Delete actors or raise --max-state.`,
  );

/** Throws an `RpcError` if the machine doesn't define `state`. */
export function assertStateExists(machine: AnyStateMachine, state: StateValue): void {
  if (definesState(machine, state)) return;
  const states = Object.keys(machine.states).join(', ');
  const text = `Unknown state "${stringifyStateValue(state)}". Top-level states: ${states || 'none'}.`;
  throw new RpcError('malformed-request', text);
}
