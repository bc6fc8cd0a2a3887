import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { packageManager } from '../../bundler/packages/package-manager.ts';
import { packageFolder } from '../../package-folder.ts';

/**
 * Returns installation instructions if the project or maelstate resolves another major version of
 * XState. Call it only after a failure, because commands that load no machine work with any version.
 */
export function describeUnsupportedXState(): string | undefined {
  const version = ['.', packageFolder]
    .map(readXStateVersion)
    .find((found) => found && !found.startsWith('5.'));
  return (
    version &&
    `XState ${version} is installed, but maelstate requires XState 5. Run: ${packageManager.add} xstate@5`
  );
}

function readXStateVersion(directory: string): string | undefined {
  try {
    return createRequire(resolve(directory, 'package.json'))('xstate/package.json').version;
  } catch {
    return undefined;
  }
}
