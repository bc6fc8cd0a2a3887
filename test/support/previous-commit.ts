import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The commit of the last release. */
export const [PREVIOUS_COMMIT] = /^[0-9a-f]+/m.exec(
  readFileSync(join(import.meta.dirname, 'releases.txt'), 'utf8'),
)!;
