import type { AnyStateMachine } from 'xstate';
import {
  isInternalEvent,
  isReservedEventType,
  isXStateEvent,
  listDescriptors,
  matchesAnyDescriptor,
} from '../../node/statechart/events.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import { clip } from '../../node/wire/quote.ts';
import { getErrorMessage } from './history/masking/describe-error.ts';
import { hasStrictErrors, type MachineModule } from './machine-module.ts';
import { unpack, type PayloadFields, decodePayload } from './serialization.ts';
import { checkPackedRequest } from './values/packed-size.ts';
import { ValueError } from './values/properties.ts';

/** @throws RpcError if a packed value in a request is malformed, too deeply nested, or expands too much */
export function checkPackedValues({
  type,
  packed,
  at,
}: {
  type: string;
  packed?: unknown;
  at?: unknown;
}): void {
  if (packed === undefined && at === undefined) return;
  if (!['send', 'receive', 'start'].includes(type)) return;
  const packedFields = type === 'start' ? { input: packed, at } : { event: packed };
  for (const [name, text] of Object.entries(packedFields)) {
    if (typeof text !== 'string') continue;
    try {
      checkPackedRequest(text);
      unpack(text); // Only the decoder can tell whether the value is well formed.
    } catch (error) {
      const reason =
        error instanceof RangeError
          ? 'it is too large or too deeply nested'
          : clip(getErrorMessage(error));
      const problem =
        error instanceof ValueError
          ? `${name}${error.shortPath} exceeds a limit: ${error.message}.`
          : `Invalid packed ${name}: ${reason}. Send the ${name} as JSON, or use maelstate/client.`;
      throw new RpcError('malformed-request', problem);
    }
  }
}

/** Limits the types that a wildcard matches, because interpreters cache transitions by event type. */
const MAX_EVENT_TYPE_LENGTH = 1000;

/** @throws RpcError if the request names an unknown machine or event type, or has an invalid packed value */
export function validateActorRequest(
  name: string,
  definition: AnyStateMachine,
  body: { type: string; machine?: string } & PayloadFields,
  module?: MachineModule,
): void {
  checkPackedValues(body);
  const { machine = name, type } = body;
  const events = listDescriptors(definition);
  const getEventTypes = () => events.filter((descriptor) => !isInternalEvent(descriptor));
  let problem: string | undefined;
  if (machine !== name) {
    problem = `This service runs machine "${name}", not "${machine}". Check the service URL and the machine name.`;
  } else if (type === 'send') {
    const { type: event } = (decodePayload(body) ?? {}) as { type?: unknown };
    // By default, any descriptor that ends in `*` admits every type, whether or not it matches.
    const admitsEveryType =
      !hasStrictErrors(module) &&
      events.some((descriptor) => descriptor.endsWith('*') && !isXStateEvent(descriptor));
    if (typeof event !== 'string') {
      const [example = 'add'] = getEventTypes();
      problem = `The request has no event. Send a JSON body such as ${JSON.stringify({ type: example })}.`;
    } else if (event.length > MAX_EVENT_TYPE_LENGTH && !events.includes(event)) {
      problem = `The event type "${clip(event)}" is longer than ${MAX_EVENT_TYPE_LENGTH} characters. Put data in other properties of the event.`;
    } else if (
      !(admitsEveryType || matchesAnyDescriptor(getEventTypes(), event)) ||
      isReservedEventType(definition, event)
    ) {
      const hint =
        getEventTypes().length > 0
          ? `Valid types: ${getEventTypes().join(', ')}.`
          : 'The machine accepts no events.';
      problem = `Unknown event type "${event}" for machine "${name}". ${hint}`;
    }
  }
  if (problem !== undefined) throw new RpcError('malformed-request', problem);
}
