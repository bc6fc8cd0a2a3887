import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import process from 'node:process';
import timers from 'node:timers';
import timersPromises from 'node:timers/promises';
import { listRandomFakes } from '../../../node/runtime/fakes.ts';
import { installForNodeCode, patchForNodeCode } from './patch-function.ts';
import { replaceTimers } from './timers.ts';
import type { Sandbox } from './sandbox.ts';

/** The subset of the `node:timers/promises` options that the fakes support. */
interface TimerOptions {
  signal?: AbortSignal;
}

/**
 * Installs fakes for the clocks, random number generators, and timers in Node.js built-in modules,
 * and for `process.exit`.
 */
export function installBuiltinModuleFakes(): void {
  replaceTimers(timers);
  replaceTimerPromises();
  installForNodeCode(listRandomFakes(crypto));
  replaceProcessClocks();
  patchForNodeCode(process, 'exit', exitNode);
  syncBuiltinESMExports(); // Update named ESM imports too.
}

/** Ends the node instead of the process that tests it, even if the node catches the error. */
function exitNode(sandbox: Sandbox, code?: unknown): never {
  const error = new Error(`The node called process.exit(${code ?? ''}). A node must keep running`);
  sandbox.crash(error);
  throw error;
}

function replaceTimerPromises(): void {
  const { scheduler } = timersPromises;
  const wait = (_: Sandbox, delayMs: number, value: unknown, options?: TimerOptions) =>
    sleep(timers.setTimeout, delayMs, value, options);
  const waitImmediate = (_: Sandbox, value: unknown, options?: TimerOptions) =>
    sleep(timers.setImmediate, 0, value, options);
  patchForNodeCode(timersPromises, 'setTimeout', wait);
  patchForNodeCode(timersPromises, 'setImmediate', waitImmediate);
  patchForNodeCode(timersPromises, 'setInterval', generateTicks);
  patchForNodeCode(scheduler, 'wait', (sandbox, delayMs: number, options?: TimerOptions) =>
    wait(sandbox, delayMs, undefined, options),
  );
  patchForNodeCode(scheduler, 'yield', (sandbox) => waitImmediate(sandbox, undefined));
}

/**
 * Resolves with `value` after a delay, or rejects with an `AbortError` if the signal aborts first.
 */
function sleep(
  setTimer: unknown,
  delayMs: number,
  value: unknown,
  { signal }: TimerOptions = {},
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const fail = () =>
      reject(
        Object.assign(new Error('The operation was aborted', { cause: signal?.reason }), {
          name: 'AbortError',
          code: 'ABORT_ERR',
        }),
      );
    if (signal?.aborted) return fail();
    const timer = (setTimer as typeof setTimeout)(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    }, delayMs);
    const abort = () => {
      timer.close();
      fail();
    };
    signal?.addEventListener('abort', abort, { once: true });
  });
}

async function* generateTicks(_: Sandbox, delayMs: number, value: unknown, options?: TimerOptions) {
  for (;;) yield timersPromises.setTimeout(delayMs, value, options);
}

function replaceProcessClocks(): void {
  const getUptimeNs = (sandbox: Sandbox) => Math.round(sandbox.msSinceStart() * 1e6);
  patchForNodeCode(process, 'uptime', (sandbox) => sandbox.msSinceStart() / 1000);
  patchForNodeCode(process.hrtime, 'bigint', (sandbox) => BigInt(getUptimeNs(sandbox)));
  patchForNodeCode(process, 'hrtime', (sandbox, [seconds, rest]: [number, number] = [0, 0]) => {
    const elapsedNs = getUptimeNs(sandbox) - seconds * 1e9 - rest;
    return [Math.floor(elapsedNs / 1e9), elapsedNs - Math.floor(elapsedNs / 1e9) * 1e9];
  });
}
