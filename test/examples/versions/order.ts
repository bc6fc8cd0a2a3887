import type { MigrationSteps } from 'maelstate/client';
import { setup } from 'xstate';

/** The next version. It renames the `paying` state to `charging` and adds the `send` event. */
export default setup({
  types: { events: {} as { type: 'checkout' } | { type: 'send' } },
}).createMachine({
  id: 'order',
  version: '2',
  initial: 'cart',
  states: { cart: { on: { checkout: 'charging' } }, charging: { on: { send: 'sent' } }, sent: {} },
});

export const migrate: MigrationSteps = {
  2: ({ value }) => (value === 'paying' ? { renamed: 'charging' } : undefined),
};
