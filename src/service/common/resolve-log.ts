import type { Log } from '../../node/api/log.ts';
import { createLog } from '../../node/runtime/log.ts';

/** Wraps the `log` option. If it rejects, which would end the process, the message goes to stderr. */
export function resolveLog(log: Log = createLog(process.stderr)): Log {
  return (...args) => {
    const result: unknown = log(...args);
    if (result instanceof Promise) result.catch(() => createLog(process.stderr)(...args));
  };
}
