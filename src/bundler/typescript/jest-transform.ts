import { hash } from 'node:crypto';
import { ASSET_FILE } from '../import-rules.ts';
import { getMissingDependencyHint } from '../missing-dependency-hint.ts';
import { compileTypeScript } from './compile.ts';

const compiler = await import('rolldown/utils').catch((error: Error) => {
  throw new Error(getMissingDependencyHint(error) ?? error.message, { cause: error });
});

const compile = (source: string, file: string) =>
  ASSET_FILE.test(file) ? { code: '' } : compileTypeScript(compiler, file, source);

/** The Jest transformer of the preset. */
export default {
  process: compile,
  // Compiling is cheap, and only the output reflects every input, such as `tsconfig.json`.
  getCacheKey: (source: string, file: string, { instrument }: { instrument: boolean }) =>
    hash('sha1', JSON.stringify([file, instrument, compile(source, file)])),
};
