import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isThorough } from '../support/runs.ts';

/** The oldest supported Node.js version and the latest version of each later release line. */
const versionsByLine = { 20: '20.19.0', 22: '22', 24: '24', 26: '26' };

/** The installation directory for the binaries. `npm ci` clears it. */
const cache = join(import.meta.dirname, '../../node_modules/.cache/node-versions');

/** Matches npm errors for an unreachable registry or a platform without a package. */
const UNAVAILABLE_ERROR = /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ETIMEDOUT|E404/;

/**
 * Returns the directory that contains the `node` binary for each version under test, keyed by
 * version. Installs the binaries from npm if necessary. Outside `npm run test:slow`, or if the
 * registry is unreachable, returns only the current version.
 *
 * @throws Error if the installation fails for another reason.
 */
export function installNodeVersions(): Record<string, string> {
  const names = Object.keys(versionsByLine).map((line) => `node${line}`);
  const getBinDirectory = (name: string) => join(cache, 'node_modules', name, 'bin');
  const isInstalled = names.every((name) => existsSync(join(getBinDirectory(name), 'node')));
  if (!isThorough || !(isInstalled || install())) {
    return { [process.versions.node]: join(process.execPath, '..') };
  }
  return Object.fromEntries(
    Object.values(versionsByLine).map((version, index) => [
      version,
      getBinDirectory(names[index] as string),
    ]),
  );
}

/** Installs the Node.js binaries. Returns `false` if they are unavailable. */
function install(): boolean {
  mkdirSync(cache, { recursive: true });
  writeFileSync(join(cache, 'package.json'), '{ "private": true }');
  const packageName = `node-${process.platform}-${process.arch}`;
  const specs = Object.entries(versionsByLine).map(
    ([line, version]) => `node${line}@npm:${packageName}@${version}`,
  );
  const args = ['install', '--no-save', '--prefer-offline', ...specs];
  const { status, stderr } = spawnSync('npm', args, { cwd: cache, encoding: 'utf8' });
  if (status === 0) return true;
  if (!UNAVAILABLE_ERROR.test(stderr)) throw new Error(`Cannot install Node.js: ${stderr}`);
  process.stderr.write(`Skipping tests on other Node.js versions: ${stderr}\n`);
  return false;
}
