import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';

/** The directory that the Jest configuration maps typebox to. */
const dir = fileURLToPath(new URL('../../../node_modules/.cache/tests', import.meta.url));

/**
 * Bundles typebox, so that each test file doesn't load hundreds of modules. `npm ci` clears the
 * cached bundle.
 */
export async function bundleTypebox() {
  if (existsSync(`${dir}/typebox.mjs`)) return;
  const input = { typebox: 'typebox', 'typebox/schema': 'typebox/schema' };
  const bundle = await rolldown({ input, platform: 'node' });
  await bundle.write({ dir, entryFileNames: '[name].mjs', chunkFileNames: '[name].mjs' });
}
