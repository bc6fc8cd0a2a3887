import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Returns the path of the file `name` in `folder` or the nearest directory above it. */
export function findInAncestors(folder: string, name: string): string | undefined {
  if (existsSync(join(folder, name))) return join(folder, name);
  return dirname(folder) === folder ? undefined : findInAncestors(dirname(folder), name);
}
