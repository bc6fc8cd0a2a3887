import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createOncePerRun } from '../support/run-cache.ts';

const root = join(import.meta.dirname, '../..');

/** The tools that tests run the package under. One list lets those tests share an installation. */
export const TOOLS = ['jest@30.5.2', 'vitest@3', 'vite@7', 'pino@10', 'tsx@4', 'esbuild@0'];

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
  const name = ['installation', ...flags].join('-');
  execFileSync('cp', ['-a', `${createOncePerRun(name, install)}/.`, folder]);
  return folder;
}
