import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundleTypebox } from './bundle-typebox.mjs';

/** Gives tests a folder of their own for temporary files, which `end-run.mjs` removes. */
export default async function beginRun() {
  process.env.TMPDIR = mkdtempSync(join(tmpdir(), 'tests-'));
  // Each of a thousand processes would parse them, for 50 ms. Only slow tests ask a registry.
  if (!process.env.THOROUGH) delete process.env.NODE_EXTRA_CA_CERTS;
  await bundleTypebox();
}
