import { existsSync, readFileSync, statSync } from 'node:fs';
import type { LoadFnOutput, LoadHookContext, ResolveHookContext } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ASSET_FILE } from '../import-rules.ts';
import { getMissingDependencyHint } from '../missing-dependency-hint.ts';
import { compileTypeScript } from './compile.ts';
import { ImportResolver } from './import-resolver.ts';

const compiler = await import('rolldown/utils').catch((error: Error) => {
  // Without the compiler, fall back to the built-in type stripping of newer Node.js versions.
  if ((process.features as { typescript?: unknown }).typescript) return undefined;
  throw new Error(getMissingDependencyHint(error) ?? error.message, { cause: error });
});

const resolver =
  compiler && new ImportResolver((await import('rolldown/experimental')).ResolverFactory);

/**
 * Node.js `resolve` hook. Resolves imports as the bundler does. `nextResolve`
 * returns a promise in Node.js versions that have no synchronous hooks.
 */
export function resolve<R>(
  specifier: string,
  context: ResolveHookContext,
  nextResolve: (specifier: string, context: ResolveHookContext) => R,
): R {
  const { parentURL } = context;
  if (!parentURL?.startsWith('file:')) return nextResolve(specifier, context);
  const importer = fileURLToPath(parentURL);
  const conditions = [...context.conditions];
  const isRequire = conditions.includes('require');
  const resolveFile = (path: string) =>
    nextResolve(isRequire ? path : pathToFileURL(path).href, context);
  // If Node.js can import a path, the bundler loads the same file. See also `isUrlLookup`.
  const isExact = !isRequire && /^[./]/.test(specifier);
  const override = isExact ? undefined : resolver?.findOverride(specifier, importer);
  if (override !== undefined) return resolveFile(override);
  const resolveFallback = (error: unknown) => {
    const path = resolver?.findFallback(specifier, importer, conditions);
    if (path === undefined || isUrlLookup(error, specifier, importer)) throw error;
    return resolveFile(path);
  };
  try {
    const result = nextResolve(toSourceSpecifier(specifier, parentURL), context);
    return result instanceof Promise ? (result.catch(resolveFallback) as R) : result;
  } catch (error) {
    return resolveFallback(error);
  }
}

/**
 * Returns whether a failed resolution is for `import.meta.resolve`, which returns the URL in the
 * error for a directory or a missing file. Node.js doesn't tell a hook who is asking, so this checks
 * whether the module can call that function and has no import of the specifier.
 */
function isUrlLookup(error: unknown, specifier: string, importer: string): boolean {
  if (!(error as { url?: unknown }).url) return false;
  if (!statSync(importer, { throwIfNoEntry: false })?.isFile()) return false;
  const source = readFileSync(importer, 'utf8');
  if (!/\bimport\.meta\b(?!\.(?!resolve\b))/.test(source)) return false;
  const imports = source.matchAll(/\b(?:from|import)[\s(]*(['"`])(.*?)\1/g);
  return !Array.from(imports, (match) => match[2]).includes(specifier);
}

/** Maps a compiled file that doesn't exist, such as `./node.mjs`, to its source, `./node.mts`. */
function toSourceSpecifier(specifier: string, parentURL: string): string {
  const source = specifier.replace(/\.([mc]?)js$/, '.$1ts');
  const isSource =
    /^\.\.?\//.test(specifier) &&
    !existsSync(new URL(specifier, parentURL)) &&
    existsSync(new URL(source, parentURL));
  return isSource ? source : specifier;
}

/**
 * Node.js `load` hook. Compiles TypeScript to JavaScript, including enums and type imports that
 * type stripping cannot handle. Like the bundler, it also accepts JSX, assets, and JSON without an
 * import attribute.
 *
 * @throws SyntaxError with the source location if the file cannot be parsed
 */
export function load(
  url: string,
  context: LoadHookContext,
  nextLoad: (url: string, context: LoadHookContext) => LoadFnOutput,
): LoadFnOutput {
  if (!compiler || !url.startsWith('file:')) return nextLoad(url, context);
  const file = fileURLToPath(url);
  // `require()` loads JSON itself, and uses the handlers in `require.extensions` for assets.
  const isImport = ![...(context.conditions ?? [])].includes('require');
  if (isImport && ASSET_FILE.test(file)) return toDataModule('{}');
  if (isImport && file.endsWith('.json') && !context.importAttributes?.type)
    return toDataModule(readFileSync(file, 'utf8').replace(/^\uFEFF/, ''));
  if (!/\.([mc]?ts|[jt]sx)$/.test(file)) return nextLoad(url, context);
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

/** Returns a module that exports a JSON value, and each property of an object by its name. */
function toDataModule(json: string): LoadFnOutput {
  const value: unknown = JSON.parse(json);
  const names = value?.constructor === Object ? Object.keys(value) : [];
  const namedExports = names
    .filter((name) => name !== 'default')
    .map((name) => JSON.stringify(name))
    .map((name, index) => `const _${index} = value[${name}]; export { _${index} as ${name} };`);
  const source = `const value = JSON.parse(${JSON.stringify(json)}); export default value;`;
  return { format: 'module', source: [source, ...namedExports].join('\n'), shortCircuit: true };
}
