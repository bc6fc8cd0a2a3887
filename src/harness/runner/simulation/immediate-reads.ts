import fs from 'node:fs';
import { callbackify } from 'node:util';
import type { NodeProgram } from '../../../node/api/define-node.ts';
import { patchFunction } from '../../cluster/sandbox/patch-function.ts';

let isLoading = false;

const readNow = async (...args: Parameters<typeof fs.readFileSync>) => fs.readFileSync(...args);

/**
 * Makes `readFile` complete before simulated time advances if an instance calls it while it loads.
 * Otherwise, the host's speed would decide when a node gets its configuration file.
 */
export function withImmediateReads(program: NodeProgram): NodeProgram {
  const { another } = program;
  if (!another) return program;
  patchReadFile(fs.promises, readNow);
  patchReadFile(fs, callbackify(readNow));
  return {
    ...program,
    another(onFailure) {
      isLoading = true;
      try {
        return another(onFailure);
      } finally {
        isLoading = false;
      }
    },
  };
}

type Read = (path: string, ...rest: never[]) => unknown;

function patchReadFile(owner: { readFile: Read }, immediate: Read): void {
  patchFunction(owner, 'readFile', (real) => (path, ...rest) => {
    // Reading a descriptor, a pipe, or a terminal could block.
    const isImmediate =
      isLoading && !Number.isInteger(path) && (!fs.existsSync(path) || fs.statSync(path).isFile());
    return (isImmediate ? immediate : real)(path, ...rest);
  });
}
