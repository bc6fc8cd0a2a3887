import { runWithErrorBoundary } from '../../../node/runtime/error-boundary.ts';
import { createLog } from '../../../node/runtime/log.ts';
import { getErrorMessage } from '../../masking/describe-error.ts';
import { maskText } from '../../masking/mask-text.ts';
import type { HostEnvironment } from '../environment/host-environment.ts';
import { logRateLimited } from '../environment/rate-limited-log.ts';

/**
 * Logs an error that a side effect's boundary took. The process's listeners don't get such an error,
 * because many of them exit.
 *
 * The error can arrive after the application has closed its logger. The logger therefore runs in its
 * own boundary, so that its failure neither ends the process nor leads back here.
 */
export function logEffectError(
  environment: HostEnvironment,
  id: string,
  text: string,
  rateLimitKey?: string,
): void {
  const logToStderr = (cause: unknown) => {
    const message = `${id}: ${text}\nThe log function failed: ${getErrorMessage(cause)}`;
    createLog(process.stderr)(maskText(message, environment.module?.redact));
  };
  void runWithErrorBoundary({ take: logToStderr }, () => {
    if (rateLimitKey === undefined) environment.logActor(id, text, 'error');
    else logRateLimited(environment, id, text, 'error', rateLimitKey);
  });
}
