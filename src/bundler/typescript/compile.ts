import { stripVTControlCharacters } from 'node:util';
import type * as Compiler from 'rolldown/utils';
import { isMissingTsconfig, readCompilerOptions } from './tsconfig.ts';

/**
 * Compiles one TypeScript module to JavaScript with a source map. Imports are left as they are.
 *
 * @throws SyntaxError with the source location if the file cannot be parsed
 */
export function compileTypeScript(
  { transformSync }: typeof Compiler,
  file: string,
  source: string,
): Pick<Compiler.TransformResult, 'code' | 'map'> {
  const options = { sourcemap: true, jsx: { runtime: 'automatic' } } as const;
  let result = transformSync(file, source, options);
  if (result.errors.some(isMissingTsconfig)) {
    const tsconfig = { compilerOptions: readCompilerOptions(file) };
    result = transformSync(file, source, { ...options, tsconfig });
  }
  const { code, map, errors } = result;
  if (errors[0]) throw new SyntaxError(`${file}: ${stripVTControlCharacters(errors[0].message)}`);
  return { code, map };
}
