import { connect } from 'maelstate/client';
import { assign, fromPromise, setup } from 'xstate';
import type invoice from './invoice.ts';

/** An order that issues an invoice in another service and waits until the invoice is paid. */
export default setup({
  types: { context: {} as { receipt: string }, events: {} as { type: 'checkout' } },
  actors: {
    bill: fromPromise<string, { id: string }>(async ({ input: { id }, self, signal }) => {
      const { INVOICES = 'http://127.0.0.1:4281' } = process.env;
      const options = { address: INVOICES, totalTimeoutMs: Infinity };
      const invoices = await connect<typeof invoice>('invoice', options);
      try {
        await invoices.send(id, { type: 'issue' }, { key: self.sessionId });
        const { context } = await invoices.waitFor(id, 'paid', { signal });
        return context.receipt;
      } finally {
        await invoices.close();
      }
    }),
  },
}).createMachine({
  id: 'order',
  context: { receipt: '' },
  initial: 'cart',
  states: {
    cart: { on: { checkout: 'billed' } },
    billed: {
      invoke: {
        src: 'bill',
        input: ({ self }) => ({ id: self.id }),
        onDone: { target: 'paid', actions: assign({ receipt: ({ event }) => event.output }) },
      },
    },
    paid: {},
  },
});
