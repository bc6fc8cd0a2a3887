import type { Migrate } from 'maelstate/client';
import { createMachine } from 'xstate';

const previous = createMachine({ id: 'order', initial: 'paying', states: { paying: {} } });
const next = createMachine({
  id: 'order',
  version: '2',
  initial: 'cart',
  states: { cart: {}, charging: {} },
});
const isNext = process.env['IS_NEXT'] !== undefined;

/** Two versions of an order machine. Set the `IS_NEXT` environment variable to run the new one. */
export default isNext ? next : previous;

const rename: Migrate = ({ value }) => (value === 'paying' ? { renamed: 'charging' } : undefined);
export const migrate = isNext ? { 2: rename } : undefined;
