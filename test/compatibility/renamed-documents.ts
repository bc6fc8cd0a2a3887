import { createMachine } from 'xstate';

const first = { draft: { on: { approve: 'done' } }, done: { tags: 'approved' } };
const second = { draft: { on: { approve: 'approved' } }, approved: { tags: 'approved' } };
const third = {
  ...second,
  draft: { on: { approve: 'approved', reject: 'done' } },
  done: { tags: 'rejected' },
};

const define = (states: object) =>
  createMachine({ id: 'document', initial: 'draft', states } as never);

/** The state `done` first means approved, is renamed, and then means rejected. */
export const documentModules = {
  first: { default: define(first) },
  second: { default: define(second), renamed: { done: 'approved' } },
  third: { default: define(third) },
  fourth: { default: define({ ...third, archived: {} }) },
};
