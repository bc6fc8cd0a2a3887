import { expect, test } from '@jest/globals';
import { createMachine } from 'xstate';
import { errorCodes, type ErrorName } from '../../../src/node/wire/error-codes.ts';
import { ActorRequestHandler } from '../../../src/service/actors/actor-request-handler.ts';
import { ServiceRegistry } from '../../../src/service/actors/messaging/service-registry.ts';
import type { ServiceSettings } from '../../../src/service/actors/owner-session.ts';

/** Returns the error code that a client gets if the owner responds to successive attempts with these errors. */
async function forward(...reasons: ErrorName[]): Promise<unknown> {
  const machine = createMachine({ id: 'order', on: { pay: { actions: () => {} } } });
  const settings = {
    name: 'order',
    machine,
    module: {},
    registry: new ServiceRegistry(),
  } as ServiceSettings;
  const handler = new ActorRequestHandler(settings, {
    log: () => {},
    now: () => 0,
    isPeer: () => false,
    forward: async () => ({
      type: 'error',
      code: errorCodes[reasons.shift() as ErrorName],
      text: '',
    }),
  });
  handler.setOwner({ node: 'n1', token: 1 });
  const response = await handler.handle('c1', { type: 'send', id: '1', event: { type: 'pay' } });
  handler.stop();
  return response['code'];
}

test.each<[ErrorName, ErrorName]>([
  ['malformed-request', 'timeout'],
  ['not-supported', 'timeout'],
  ['key-does-not-exist', 'timeout'],
  ['abort', 'abort'],
  ['key-already-exists', 'key-already-exists'],
])(
  'if a forwarded command times out and its retry gets %s, the client gets %s',
  async (later, expected) => {
    expect(await forward(later)).toBe(errorCodes[later]);
    expect(await forward('timeout', 'temporarily-unavailable', later)).toBe(errorCodes[expected]);
  },
);
