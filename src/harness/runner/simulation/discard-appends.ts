import fs from 'node:fs';
import { patchFunction } from '../../cluster/sandbox/patch-function.ts';
import { getCurrentSandbox } from '../../cluster/sandbox/sandbox.ts';

let isDiscarding = false;

/**
 * Sets whether the data that node code appends to files is discarded. Other writes still take
 * place, because repeating them leaves the same contents.
 */
export function setDiscardsAppends(discards: boolean): void {
  isDiscarding = discards;
  // `appendFileSync` and `appendFile` call these functions.
  for (const name of ['writeFileSync', 'writeFile'] as const)
    patchFunction(
      fs,
      name,
      (real) =>
        ((...args: unknown[]) => {
          const isAppend = isDiscarding && String(Object(args[2]).flag).startsWith('a');
          return Reflect.apply(real, fs, isAppend && getCurrentSandbox() ? args.with(1, '') : args);
        }) as typeof real,
    );
}
