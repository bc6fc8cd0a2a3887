import { rmSync } from 'node:fs';

/** Jest global teardown. Removes the temporary directory of the run. */
export default function endRun() {
  rmSync(process.env.TMPDIR, { recursive: true, force: true, maxRetries: 5 });
}
