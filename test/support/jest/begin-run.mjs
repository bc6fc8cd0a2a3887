import { mkdtempSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundleTypebox } from './bundle-typebox.mjs';

/** Jest global setup. Creates a temporary directory for the run, which `end-run.mjs` removes. */
export default async function setUpTestRun(_, { testPathIgnorePatterns }) {
  // On macOS, the path contains a symbolic link, but child processes and bundlers report real paths.
  process.env.TMPDIR = mkdtempSync(join(realpathSync(tmpdir()), 'tests-'));
  // Parsing extra certificates adds 50 ms to every child process, and only slow tests use a
  // registry.
  const skipsSlowTests = testPathIgnorePatterns.some((pattern) => pattern.includes('slow'));
  if (skipsSlowTests) delete process.env.NODE_EXTRA_CA_CERTS;
  await bundleTypebox();
}
