import { describe } from '@jest/globals';

export const isLinux = process.platform === 'linux';

/** Declares tests that are skipped on other systems, such as macOS. */
export const describeOnLinux = isLinux ? describe : describe.skip;
