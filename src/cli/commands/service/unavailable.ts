import { UsageError } from '../../../node/wire/usage-error.ts';

/**
 * The exit code of each command if its service is down or has no leader. `plan` reports an unknown
 * result, because its code 1 means that actors would be blocked.
 */
const UNAVAILABLE_EXIT_CODES = new Map([
  ['backup', 1],
  ['member', 1],
  ['plan', 2],
  ['request', 1],
  ['retry', 1],
  ['status', 1],
]);

/** Creates the error for a service that is down or has no leader. */
export const createUnavailableError = (message: string) => new UsageError(message, true);

/** Returns a command's exit code if the error means that its service is unavailable. */
export function getUnavailableExitCode(command: string, error: unknown): number | undefined {
  const isUnavailable = error instanceof UsageError && error.isRetryable;
  return isUnavailable ? UNAVAILABLE_EXIT_CODES.get(command) : undefined;
}
