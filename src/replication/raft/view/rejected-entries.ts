import type { Entry } from '../state/log.ts';

/**
 * Entries whose command returned an error. Only diagrams use this set, so it is kept outside the
 * machine's context.
 */
export const rejectedEntries = new WeakSet<Entry>();
