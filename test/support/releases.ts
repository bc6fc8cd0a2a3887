import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe } from '@jest/globals';
import { PREVIOUS_COMMIT } from './previous-commit.ts';

export const CURRENT_RELEASE = join(import.meta.dirname, '../..');

/** A directory that has a built checkout of the last release, which is named after its commit. */
const { RELEASES } = process.env;
const directory = resolve(RELEASES ?? '', PREVIOUS_COMMIT);

/** The directory of the release that clusters upgrade from, or an empty string if it isn't built. */
export const PREVIOUS_RELEASE = RELEASES && existsSync(join(directory, 'dist')) ? directory : '';

if (!PREVIOUS_RELEASE) {
  process.stderr.write(
    'The last release is not built: upgrade tests are skipped. To run them, run .ci/build-releases DIRECTORY and set RELEASES=DIRECTORY\n',
  );
}

/** Returns `describeTests`, or `describe.skip` if the last release isn't built. */
export const withReleases = (describeTests: typeof describe.skip = describe) =>
  PREVIOUS_RELEASE ? describeTests : describe.skip;

/** Makes a directory a project that has a release and its XState installed. */
export function installRelease(project: string, release: string): void {
  mkdirSync(join(project, 'node_modules'), { recursive: true });
  symlinkSync(release, join(project, 'node_modules/maelstate'));
  symlinkSync(join(release, 'node_modules/xstate'), join(project, 'node_modules/xstate'));
  writeFileSync(join(project, 'package.json'), '{"type":"module"}');
}
