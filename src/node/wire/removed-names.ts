import { UsageError } from './usage-error.ts';

/** The names that would change a result if they were ignored, and their replacements. */
const REPLACEMENTS = {
  'machine module': { hidden: 'redact', beginsBy: 'createOn' },
  service: { hidesRefusal: 'hidesRejection', patienceMs: 'leaderWaitTimeoutMs' },
  view: { problem: 'invariant', misstep: 'transitionInvariant' },
  workload: { createJudge: 'createChecker' },
  client: { patienceMs: 'totalTimeoutMs' },
};

/** The same for environment variables, by the option that each one should set. */
export const REMOVED_OPTIONS = {
  retention: 'keepEnded',
  remotes: 'others',
  leaderWaitTimeout: 'patience',
};

/** @throws UsageError if an object has a removed name */
export function rejectRemovedNames(kind: keyof typeof REPLACEMENTS, object: object): void {
  for (const [name, replacement] of Object.entries(REPLACEMENTS[kind])) {
    if (Reflect.get(object, name) !== undefined)
      throw new UsageError(`A ${kind} no longer has "${name}". Rename it to "${replacement}".`);
  }
}
