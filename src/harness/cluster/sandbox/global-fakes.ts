import { setUnsentRpcListener } from '../../../node/api/rpc/node-system.ts';
import { listClockFakes, listRandomFakes } from '../../../node/runtime/fakes.ts';
import { replaceAbortTimeout, replaceTimers } from './timers.ts';
import { installForNodeCode, patchForNodeCode } from './patch-function.ts';
import { getCurrentSandbox } from './sandbox.ts';

/**
 * Installs fakes for the global clocks, random number generators, and timers. Node code gets its
 * sandbox's implementations, and all other code gets the real ones.
 */
export function installGlobalFakes(): void {
  installForNodeCode(listClockFakes());
  // oxlint-disable-next-line no-extend-native -- Keeps `date.constructor === Date` true.
  Date.prototype.constructor = Date;
  installForNodeCode([Math, globalThis.crypto].flatMap(listRandomFakes));
  replacePerformanceClock();
  replaceTimers(globalThis);
  replaceAbortTimeout();
  setUnsentRpcListener(() => getCurrentSandbox()?.onUnsentRpc?.());
}

function replacePerformanceClock(): void {
  patchForNodeCode(performance, 'now', (sandbox) => sandbox.msSinceStart());
  const { timeOrigin } = performance;
  Object.defineProperty(performance, 'timeOrigin', {
    get: () => getCurrentSandbox()?.startedAt ?? timeOrigin,
    enumerable: true,
    configurable: true,
  });
}
