import type { MigrationSteps } from 'maelstate/client';

export const migrate: MigrationSteps = {
  2: ({ context }) => ({ context: { notes: [], ...context } }),
  3: { down: ({ context }) => ({ context: { ...context, total: context.total / 100 } }) },
};
