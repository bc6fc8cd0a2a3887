import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listUnnamedSlowTests } from './support/jest/slow-tests.mjs';

const rootDir = join(import.meta.dirname, '..');
const { paths } = JSON.parse(readFileSync(join(rootDir, 'tsconfig.json'), 'utf8')).compilerOptions;

/** @type {import('jest').Config} */
export default {
  rootDir,
  extensionsToTreatAsEsm: ['.ts'],
  globalSetup: '<rootDir>/test/support/jest/begin-run.mjs',
  globalTeardown: '<rootDir>/test/support/jest/end-run.mjs',
  // Concurrent tests start clusters, which miss injected bugs if they get too little CPU time.
  maxConcurrency: 3,
  // One process for each large group of files. With fewer, the last group would run alone.
  maxWorkers: 4,
  moduleNameMapper: {
    // Tests import the package's entry points from the sources, as the type checker does.
    ...Object.fromEntries(
      Object.entries(paths).map(([name, [file]]) => [`^${name}$`, join(rootDir, file)]),
    ),
    '^(typebox|typebox/schema)$': '<rootDir>/node_modules/.cache/tests/$1.mjs',
  },
  runner: '<rootDir>/test/support/jest/group-runner.mjs',
  setupFilesAfterEnv: ['<rootDir>/test/support/fast-check.ts'],
  testEnvironment: '<rootDir>/test/support/jest/environment.mjs',
  testMatch: ['<rootDir>/machines/**/*.test.ts', '<rootDir>/test/**/*.test.ts'],
  testPathIgnorePatterns: ['/node_modules/', ...(await listUnnamedSlowTests(rootDir))],
  testSequencer: '<rootDir>/test/support/jest/sequencer.mjs',
  testTimeout: 120_000,
  transform: { '\\.ts$': ['@swc/jest', { jsc: { target: 'es2022' } }] },
  workerGracefulExitTimeout: 2000,
};
