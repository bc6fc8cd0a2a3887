import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createOncePerRun } from '../support/run-cache.ts';

const root = join(import.meta.dirname, '../..');

function pack(folder: string): void {
  // Skip `prepack`, which would rebuild `dist` while other tests are using it.
  const args = ['pack', '--ignore-scripts', '--silent', '--pack-destination', folder];
  execFileSync('npm', args, { cwd: root });
}

/** Puts a tarball of the current build in `folder`, and returns its path. */
export function packPackage(folder: string): string {
  const packed = createOncePerRun('tarball', pack);
  cpSync(packed, folder, { recursive: true });
  return join(folder, readdirSync(packed)[0]!);
}

/**
 * Installs a tarball of the current build in a new temporary directory.
 *
 * @param flags Additional flags for `npm install`.
 * @returns The directory. The caller must remove it.
 */
export function installPackage(...flags: string[]): string {
  const args = ['install', '--prefer-offline', '--no-audit', '--loglevel=error', ...flags];
  const install = (cwd: string) => execFileSync('npm', [...args, packPackage(cwd)], { cwd });
  const folder = mkdtempSync(join(tmpdir(), 'package-'));
  if (flags.length > 0) install(folder);
  else execFileSync('cp', ['-a', `${createOncePerRun('installation', install)}/.`, folder]);
  return folder;
}
