import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundleTypebox } from './bundle-typebox.mjs';

/** Jest global setup. Creates a temporary directory for the run, which `end-run.mjs` removes. */
export default async function setUpTestRun(_, { testPathIgnorePatterns }) {
  process.env.TMPDIR = mkdtempSync(join(tmpdir(), 'tests-'));
  // Parsing extra certificates adds 50 ms to every child process, and only slow tests use a
  // registry.
  const skipsSlowTests = testPathIgnorePatterns.some((pattern) => pattern.includes('slow'));
  if (skipsSlowTests) delete process.env.NODE_EXTRA_CA_CERTS;
  await bundleTypebox();
}
