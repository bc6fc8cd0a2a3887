import { assign, createMachine } from 'xstate';

class Decimal {
  digits = [9];
}

let refusalCount = 0;

/** The step of the timer can be stored only if `PRICE` is set. */
export default createMachine({
  id: 'subscription',
  context: { units: 0, price: 0 as unknown },
  initial: 'idle',
  on: {
    use: { actions: assign({ units: ({ context }) => context.units + 1 }) },
    // A rejected event doesn't use up its key, so two attempts get the same number only in one turn.
    refuse: {
      actions: assign(() => {
        throw new Error(`Refusal ${++refusalCount}`);
      }),
    },
  },
  states: {
    idle: { on: { subscribe: 'trial' } },
    trial: { after: { 10: 'billing' } },
    billing: { entry: assign({ price: () => process.env['PRICE'] ?? new Decimal() }) },
  },
});
