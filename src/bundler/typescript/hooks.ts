import { existsSync, readFileSync } from 'node:fs';
import type { LoadFnOutput, LoadHookContext, ResolveHookContext } from 'node:module';
import { fileURLToPath } from 'node:url';
import { getMissingDependencyHint } from '../missing-dependency-hint.ts';
import { compileTypeScript } from './compile.ts';

const compiler = await import('rolldown/utils').catch((error: Error) => {
  // Without the compiler, fall back to the built-in type stripping of newer Node.js versions.
  if ((process.features as { typescript?: unknown }).typescript) return undefined;
  throw new Error(getMissingDependencyHint(error) ?? error.message, { cause: error });
});

/**
 * Node.js `resolve` hook. If a relative import names a compiled file that doesn't exist, such as
 * `./node.mjs`, resolves it to the TypeScript source, `./node.mts`.
 */
export function resolve<R>(
  specifier: string,
  context: ResolveHookContext,
  nextResolve: (specifier: string, context: ResolveHookContext) => R,
): R {
  const source = specifier.replace(/\.([mc]?)js$/, '.$1ts');
  const isSource =
    /^\.\.?\//.test(specifier) &&
    !existsSync(new URL(specifier, context.parentURL)) &&
    existsSync(new URL(source, context.parentURL));
  return nextResolve(isSource ? source : specifier, context);
}

/**
 * Node.js `load` hook. Compiles TypeScript to JavaScript, including enums and type imports that
 * type stripping cannot handle.
 *
 * @throws SyntaxError with the source location if the file cannot be parsed
 */
export function load(
  url: string,
  context: LoadHookContext,
  nextLoad: (url: string, context: LoadHookContext) => LoadFnOutput,
): LoadFnOutput {
  if (!compiler || !/^file:[^?#]*\.[mc]?ts([?#]|$)/.test(url)) return nextLoad(url, context);
  const file = fileURLToPath(url);
  const { code, map } = compileTypeScript(compiler, file, readFileSync(file, 'utf8'));
  // If Node.js supports TypeScript and package.json sets `type`, the format is `module-typescript`
  // or `commonjs-typescript`. `npm init` sets the latter, but `import` still needs an ES module.
  const isCommonJs = /\.[mc]ts$/.test(file)
    ? file.endsWith('.cts')
    : !context.format?.startsWith('module') &&
      !compiler.parseSync(file, code).module.hasModuleSyntax;
  const encoded = Buffer.from(JSON.stringify(map)).toString('base64');
  return {
    format: isCommonJs ? 'commonjs' : 'module',
    source: `${code}\n//# sourceMappingURL=data:application/json;base64,${encoded}\n`,
    shortCircuit: true,
  };
}
