import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the size of the files in a directory, including a snapshot that is being written. */
export const measureFiles = (directory) =>
  readdirSync(directory)
    .map((name) => statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size, 0);
