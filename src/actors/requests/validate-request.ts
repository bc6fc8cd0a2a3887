import type { AnyStateMachine } from 'xstate';
import {
  isInternalEvent,
  isReservedEventType,
  listDescriptors,
  matchesAnyDescriptor,
} from '../../node/statechart/events.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import { clip } from '../../node/wire/quote.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import { type PayloadFields, decodePayload } from '../values/serialization.ts';
import { checkPackedRequest } from '../values/packed/packed-size.ts';
import { ValueError } from '../values/properties.ts';

/**
 * @throws RpcError if a packed value in a request is malformed, is too deeply nested, expands too much,
 *   or has a client's error of an unknown class
 */
export function checkPackedValues(body: { type: string; packed?: unknown; at?: unknown }): void {
  const { type, packed, at } = body; // `at` is the packed state in which a new actor starts.
  if (packed === undefined && at === undefined) return;
  if (!['send', 'receive', 'start'].includes(type)) return;
  const packedFields = type === 'start' ? { input: packed, at } : { event: packed };
  for (const [name, text] of Object.entries(packedFields)) {
    if (typeof text !== 'string') continue;
    let unknownClass: string | undefined;
    try {
      checkPackedRequest(text);
      // Only the decoder can tell whether the value is well formed.
      decodePayload({ packed: text }, (className) => (unknownClass ??= className));
    } catch (error) {
      throw new RpcError('malformed-request', describePackedError(name, error));
    }
    // An event from another actor is stored data, whose classes a heap scan finds.
    if (unknownClass === undefined || type === 'receive') continue;
    throw new RpcError(
      'malformed-request',
      `Unknown error class "${clip(unknownClass)}" in the ${name}. Export that class from the machine's module, or send the error as plain data.`,
    );
  }
}

function describePackedError(name: string, error: unknown): string {
  if (error instanceof ValueError)
    return `${name}${error.shortPath} exceeds a limit: ${error.message}.`;
  const reason =
    error instanceof RangeError
      ? 'it is too large or too deeply nested'
      : clip(getErrorMessage(error));
  return `Invalid packed ${name}: ${reason}. Send the ${name} as JSON, or use maelstate/client.`;
}

/** Limits the types that a wildcard matches, because interpreters cache transitions by event type. */
const MAX_EVENT_TYPE_LENGTH = 1000;

/** @throws RpcError if the request names an unknown machine or event type, or has an invalid packed value */
export function validateActorRequest(
  name: string,
  definition: AnyStateMachine,
  body: { type: string; machine?: string } & PayloadFields,
): void {
  checkPackedValues(body);
  const { machine = name, type } = body;
  if (machine !== name) {
    const text = `This service runs machine "${name}", not "${machine}". Check the service URL and the machine name.`;
    throw new RpcError('malformed-request', text);
  }
  if (type !== 'send') return;
  const event = (decodePayload(body) ?? {}) as { type?: unknown };
  const problem = findEventTypeProblem(name, definition, event.type);
  if (problem !== undefined) throw new RpcError('malformed-request', problem);
}

/** Returns why a request can't send this type of event to the machine, or `undefined` if it can. */
function findEventTypeProblem(
  name: string,
  definition: AnyStateMachine,
  type: unknown,
): string | undefined {
  const descriptors = listDescriptors(definition);
  const validTypes = descriptors.filter((descriptor) => !isInternalEvent(descriptor));
  if (typeof type !== 'string') {
    const [example = 'add'] = validTypes;
    return `The request has no event. Send a JSON body such as ${JSON.stringify({ type: example })}.`;
  }
  if (type.length > MAX_EVENT_TYPE_LENGTH && !descriptors.includes(type))
    return `The event type "${clip(type)}" is longer than ${MAX_EVENT_TYPE_LENGTH} characters. Put data in other properties of the event.`;
  const isAdmitted = matchesAnyDescriptor(validTypes, type);
  if (isAdmitted && !isReservedEventType(definition, type)) return undefined;
  const hint =
    validTypes.length > 0
      ? `Valid types: ${validTypes.join(', ')}.`
      : 'The machine accepts no events.';
  return `Unknown event type "${type}" for machine "${name}". ${hint}`;
}
