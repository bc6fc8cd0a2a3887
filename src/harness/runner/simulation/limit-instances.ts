import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { NodeProgram } from '../../../node/api/define-node.ts';

/** Enough for the files of a test's results, and for modules that are still opening theirs. */
const SPARE_DESCRIPTORS = 64;
const MAX_HEAP_FRACTION = 0.75;

/**
 * Makes a program stop loading instances of its module when the process is short of files or
 * memory. An instance outlives its node if it opens a file or adds a listener to `process`.
 */
export function limitInstances(program: NodeProgram): NodeProgram {
  const { another } = program;
  if (!another) return program;
  return {
    ...program,
    another(onFailure) {
      if (!hasSpareMemory()) onFailure?.("the module's copies use too much memory");
      else if (!hasSpareDescriptors()) onFailure?.("the module's copies hold too many open files");
      else return another(onFailure);
      return undefined;
    },
  };
}

function hasSpareMemory(): boolean {
  const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics();
  return used < limit * MAX_HEAP_FRACTION;
}

function hasSpareDescriptors(): boolean {
  const descriptors: number[] = [];
  try {
    while (descriptors.length < SPARE_DESCRIPTORS) descriptors.push(openSync(devNull, 'r'));
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'EMFILE';
  } finally {
    for (const descriptor of descriptors) closeSync(descriptor);
  }
}
