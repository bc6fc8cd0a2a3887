import { existsSync, mkdtempSync, renameSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Returns a directory that all test files of a Jest run share, and calls `fill` if it doesn't exist
 * yet. Tests must not modify it. It is removed with the run's temporary directory.
 */
export function createOncePerRun(name: string, fill: (directory: string) => unknown): string {
  const shared = join(tmpdir(), `shared-${name}`);
  if (existsSync(shared)) return shared;
  const draft = mkdtempSync(`${shared}-`);
  fill(draft);
  try {
    renameSync(draft, shared);
  } catch (error) {
    if (!existsSync(shared)) throw error; // Otherwise, another test file finished first.
  }
  return shared;
}
