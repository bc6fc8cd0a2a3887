import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = join(import.meta.dirname, '../..');

/** Packs the current build into `folder` and returns the path of the tarball. */
export function packPackage(folder: string): string {
  // Skip `prepack`, which would rebuild `dist` while other tests are using it.
  const pack = ['pack', '--ignore-scripts', '--silent', '--pack-destination', folder];
  return join(folder, execFileSync('npm', pack, { cwd: root, encoding: 'utf8' }).trim());
}

/**
 * Packs the current build and installs the tarball in a new temporary directory.
 *
 * @param flags Additional flags for `npm install`.
 * @returns The directory. The caller must remove it.
 */
export function installPackage(...flags: string[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'package-'));
  const install = [
    'install',
    '--prefer-offline',
    '--no-audit',
    '--loglevel=error',
    ...flags,
    packPackage(folder),
  ];
  execFileSync('npm', install, { cwd: folder });
  return folder;
}
