import { actorRef } from 'maelstate/client';
import type { Authorize, Served } from 'maelstate/service';
import { assign, createMachine, emit, raise, sendTo } from 'xstate';

/** An order that stores, emits, forwards, and schedules whatever its user sends. */
export const order = createMachine({
  types: {} as { events: { type: string; item?: any } },
  id: 'order',
  context: { items: [] as unknown[], checkouts: 0 },
  initial: 'cart',
  on: {
    'maelstate.*': {
      guard: ({ event }) => event.type !== 'maelstate.undelivered',
      target: '.refunded',
    },
    'note.*': { actions: emit(({ event }) => ({ type: 'noted', item: event.item })) },
    forward: { actions: sendTo(actorRef('ledger', 'notes'), ({ event }) => event.item) },
    remind: { actions: raise(({ event }) => ({ type: event.item }), { delay: 3_600_000 }) },
  },
  states: {
    cart: {
      on: {
        add: {
          actions: assign({ items: ({ context, event }) => [...context.items, event.item] }),
        },
        checkout: {
          target: 'paying',
          actions: [
            assign({ checkouts: ({ context }) => context.checkouts + 1 }),
            sendTo(actorRef('ledger', 'charges'), { type: 'charge' }),
          ],
        },
      },
    },
    paying: { on: { cancel: 'cart', paymentConfirmed: 'paid' } },
    paid: {},
    refunded: {},
  },
});

export const ledger = createMachine({
  id: 'ledger',
  context: { charges: 0 },
  on: { charge: { actions: assign({ charges: ({ context }) => context.charges + 1 }) } },
});

export interface HttpCall {
  method: string;
  route: string;
  body?: unknown;
  headers?: Record<string, string>;
}

/** Every caller uses the same client ID and request number. */
export const CLIENT_HEADERS = { 'maelstate-client': 'web', 'maelstate-request': '1' };

/** Describes a request in the protocol of `maelstate/client`. */
export const post = (type: string, body: object): HttpCall => ({
  method: 'POST',
  route: `/${type}`,
  body,
  headers: CLIENT_HEADERS,
});

/** Returns a function that calls a service that is mounted at `path`. */
export const createCaller =
  (service: Pick<Served, 'fetch'>, path: string, authorize: Authorize = () => true) =>
  async ({ method, route, body, headers = {} }: HttpCall) => {
    const init = { method, headers, ...(body !== undefined && { body: JSON.stringify(body) }) };
    const request = new Request(`http://shop.example${path}${route}`, init);
    const response = await service.fetch(request, authorize);
    const text = await response.text();
    const isJson = response.headers.get('content-type') === 'application/json';
    return { status: response.status, text, body: isJson ? JSON.parse(text) : undefined };
  };
