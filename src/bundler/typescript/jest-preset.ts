import { fileURLToPath } from 'node:url';
import { ASSET_FILE } from '../import-rules.ts';

const transformer = fileURLToPath(new URL('jest-transform.js', import.meta.url));

/** Runs TypeScript tests as ES modules. Jest loads this file for `preset: 'maelstate'`. */
export default {
  transform: { '\\.([mc]?ts|tsx)$': transformer, [ASSET_FILE.source]: transformer },
  resolver: fileURLToPath(new URL('jest-resolver.js', import.meta.url)),
  extensionsToTreatAsEsm: ['.ts', '.mts', '.tsx'],
  // TypeScript imports `./node.mts` as `./node.mjs`. This also applies if a project replaces `resolver`.
  moduleNameMapper: { '^(\\.\\.?/.*\\.m?)js$': ['$1js', '$1ts'] },
  // A regression test in the store can't import its node until it is moved.
  testPathIgnorePatterns: ['/node_modules/', '<rootDir>/store/'],
  // Model checking often takes longer than the default of five seconds.
  testTimeout: 60_000,
};
