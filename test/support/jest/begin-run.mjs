import { mkdtempSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundleTypebox } from './bundle-typebox.mjs';

/** Jest global setup. Creates a temporary directory for the run, which `end-run.mjs` removes. */
export default async function setUpTestRun() {
  // On macOS, the path contains a symbolic link, but child processes and bundlers report real paths.
  process.env.TMPDIR = mkdtempSync(join(realpathSync(tmpdir()), 'tests-'));
  // `.ci/run` counts the tests in this file, so a Jest process that a test starts must not write to it.
  delete process.env.JEST_RESULTS_FILE;
  await bundleTypebox();
}
