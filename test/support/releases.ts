import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe } from '@jest/globals';
import { RELEASED_COMMITS } from './release-list.ts';

export const CURRENT_RELEASE = join(import.meta.dirname, '../..');

/** Returns whether `commit` is a listed release that is older than the release `other`. */
export const isOlder = (commit: string, other: string) =>
  RELEASED_COMMITS.indexOf(commit) > RELEASED_COMMITS.indexOf(other);

/** A directory that has a built checkout of some releases, each named after its commit. */
const { RELEASES } = process.env;

/** The earlier releases that are available, newest first. */
export const earlierReleases = RELEASED_COMMITS.map((commit) => ({
  commit,
  directory: resolve(RELEASES ?? '', commit),
})).filter(({ directory }) => RELEASES && existsSync(join(directory, 'dist')));

/**
 * Returns the directory of a release, or an empty string if the release isn't built. Pass a string
 * literal, because `.ci/build-releases` searches the tests for these calls.
 */
export const findRelease = (commit: string) =>
  earlierReleases.find((release) => release.commit === commit)?.directory ?? '';

/** The directory of the release that clusters upgrade from, or an empty string if there is none. */
export const PREVIOUS_RELEASE = earlierReleases[0]?.directory ?? '';

if (!PREVIOUS_RELEASE) {
  process.stderr.write(
    'No earlier release is built: upgrade tests are skipped. To run them, run .ci/build-releases DIRECTORY and set RELEASES=DIRECTORY\n',
  );
}

/** Returns `describeTests`, or `describe.skip` if no earlier release is built. */
export const withReleases = (describeTests: typeof describe.skip = describe) =>
  PREVIOUS_RELEASE ? describeTests : describe.skip;

/** Makes a directory a project that has a release and its XState installed. */
export function installRelease(project: string, release: string): void {
  mkdirSync(join(project, 'node_modules'), { recursive: true });
  symlinkSync(release, join(project, 'node_modules/maelstate'));
  symlinkSync(join(release, 'node_modules/xstate'), join(project, 'node_modules/xstate'));
  writeFileSync(join(project, 'package.json'), '{"type":"module"}');
}
