import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The commits in `releases.txt`, newest first. */
export const RELEASED_COMMITS: string[] =
  readFileSync(join(import.meta.dirname, 'releases.txt'), 'utf8').match(/^[0-9a-f]+/gm) ?? [];
