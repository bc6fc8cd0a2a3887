import { isUserFrame } from '../../node/wire/user-frame.ts';
import { dependencyNames } from '../../package-folder.ts';
import { findInstalledPackage } from './installed-package.ts';

/**
 * Names the user's packages that appear in an error's message or stack trace, innermost first, as
 * in `the package "node-gyp-build", used by "bcrypt"`. Returns `undefined` if there are none.
 */
export function describeFailedPackage(error: unknown): string | undefined {
  const lines = String(Object(error).stack).split('\n');
  // A package isn't to blame for an error in the user's callback.
  const innermost = lines.find((line) => isUserFrame(line) || findInstalledPackage(line));
  if (isUserFrame(innermost ?? '')) return undefined;
  const names = lines
    .flatMap((line) => findInstalledPackage(line)?.name ?? [])
    .filter((name) => name !== 'maelstate' && !dependencyNames.includes(name));
  if (names.length === 0) return undefined;
  return `the package ${[...new Set(names)].map((name) => `"${name}"`).join(', used by ')}`;
}
