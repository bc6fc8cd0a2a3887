import { resolve, sep } from 'node:path';
import {
  isInstalled,
  isPlugAndPlay,
  packageManager,
} from '../../../bundler/packages/package-manager.ts';
import type { TestRunnerModule } from '../../../harness/player/generate-test.ts';
import { packageFolder } from '../../../package-folder.ts';

export interface TestRunner {
  name: 'jest' | 'vitest' | 'node';
  module: TestRunnerModule;
  /** Runs the test files that follow it. */
  command: string;
  /** Replaces `command` in the `test` script. */
  script?: string;
  /** The arguments that make `command` run every test outside the store. */
  allTests?: string;
  /** The packages that must be installed. */
  packages: readonly string[];
}

export const testRunners = {
  jest: {
    name: 'jest',
    module: '@jest/globals',
    command: 'node --experimental-vm-modules node_modules/jest/bin/jest.js --preset maelstate',
    packages: ['jest', '@jest/globals'],
  },
  vitest: {
    name: 'vitest',
    module: 'vitest',
    command: `${packageManager.exec} vitest run`,
    // The script also runs where only npm is installed.
    script: isPlugAndPlay ? 'vitest run' : 'npx vitest run',
    allTests: '--exclude "store/**"',
    packages: ['vitest'],
  },
  node: {
    name: 'node',
    module: 'node:test',
    command: `${isPlugAndPlay ? 'yarn node' : 'node'} --import maelstate/typescript --test`,
    script: 'node --import maelstate/typescript --test',
    allTests: '*.test.*ts',
    packages: [],
  },
} satisfies Record<string, TestRunner>;

/**
 * Returns the test runner for a new test in `folder`: Vitest or Jest if it is installed, and
 * otherwise the runner of Node.js. In a clone of this repository, Jest runs only the repository's
 * own tests, so it is never chosen.
 */
export function detectTestRunner(folder: string): TestRunner {
  if ((resolve(folder) + sep).startsWith(packageFolder + sep)) return testRunners.node;
  const { vitest, jest, node } = testRunners;
  return [vitest, jest].find(({ module }) => isInstalled(module, folder)) ?? node;
}
