import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The root directory of the maelstate package, used to locate its source and build output. */
export const packageFolder = findPackageRoot(import.meta.dirname);

const manifest = JSON.parse(readFileSync(join(packageFolder, 'package.json'), 'utf8'));

/** The version from maelstate's `package.json`. */
export const version: string = manifest.version;

/** The range of Node.js versions that maelstate and its bundler support. */
export const supportedNodeVersions: string = manifest.engines?.node;

/** The packages that maelstate itself imports. */
export const dependencyNames = Object.keys({
  ...manifest.dependencies,
  ...manifest.optionalDependencies,
  ...manifest.peerDependencies,
});

function findPackageRoot(directory: string): string {
  if (existsSync(join(directory, 'package.json'))) return directory;
  return findPackageRoot(dirname(directory));
}
