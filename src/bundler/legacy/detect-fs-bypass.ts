// This search exists only for the simulator's twin, in `src/harness/runner/simulation/legacy/`. A
// program needs it if it has its own invariant and accesses files in a way that the twin's private
// copies can't follow. It is frozen, so add no patterns.
import type { PluginContext } from 'rolldown';
import type { ESTree } from 'rolldown/utils';
import { findInstalledPackage, isOwnFile } from '../packages/installed-package.ts';
import { ENTRY_ID } from '../rolldown/bundle.ts';

/**
 * The end of the name of a module that accesses files without `node:fs`. The import graph would miss
 * a name that is passed to `process.getBuiltinModule` or to the result of `createRequire`.
 */
const FS_BYPASS_SPECIFIER = /(child_process|sqlite3?)['"]/;

/** Code that clears the module cache, as import-fresh does, loads files that change. */
const MODULE_CACHE = /\bdelete require\.cache\b/;

/**
 * Calls that can't see private copies. They don't count in packages, because fs-extra and pino
 * contain them for features that few nodes use.
 */
const FS_BYPASS_CALLS = [
  // Functions that omit the copies from a real directory. `copySync` is from fs-extra.
  /\b(copySync|cpSync|opendir(Sync)?|readdir)\b|\bglob\(/,
  // Functions and threads that the simulator doesn't redirect.
  /\b(lchmod|lchown|lutimes|mkdtempDisposable|mkstemp|openAsBlob)(Sync)?\b/,
  /\b(realpathSync\.native|watch|watchFile)\(|\bworker_threads['"]/,
  // The copy of a link is a regular file.
  /(\blinkSync|LinkSync|[sS]ymlinkSync|readlink(Sync)?|isSymbolicLink)\b/,
  // Loaders with a computed path.
  /\b(require(\.resolve)?|loadEnvFile)\((?!\s*(['"][^'"]*['"])?[\s,]*\))|\.(map|forEach)\(require\)/,
  // The previous pattern can't find the calls of a `require` function that has another name.
  /(?<!\brequire = )createRequire\([^)]*\)(?!\(['"][^'"]*['"]\))/,
];

/**
 * Calls that count only in a function: `realpath`, which returns the path of a copy, and loaders with
 * a fixed path. At the top level, they set up the module, and the trials show whether they work.
 */
const SETUP_CALL =
  /\b(realpath(Sync)?\b|loadEnvFile\(|(require(\.resolve)?|createRequire\([^)]*\))\(\s*['"][./])/;

/**
 * Returns whether a node may bypass the `fs` functions that the simulator redirects to private
 * copies. Searches the user's modules and their packages, but not maelstate or its dependencies.
 */
export async function detectFsBypass(context: PluginContext): Promise<boolean> {
  const ids = new Set([ENTRY_ID]);
  for (const id of ids) {
    const { code, importedIds = [], dynamicallyImportedIds = [] } = context.getModuleInfo(id) ?? {};
    if (code && (await hasBypass(id, code))) return true;
    for (const imported of [...importedIds, ...dynamicallyImportedIds])
      if (!isOwnFile(imported)) ids.add(imported);
  }
  return false;
}

async function hasBypass(file: string, code: string): Promise<boolean> {
  if (FS_BYPASS_SPECIFIER.test(code) || MODULE_CACHE.test(code)) return true;
  const isGenerated = file.startsWith('\0');
  if (isGenerated || findInstalledPackage(file)) return false;
  if (FS_BYPASS_CALLS.some((pattern) => pattern.test(code))) return true;
  // Most modules don't need to be parsed.
  if (!SETUP_CALL.test(code) && !code.includes('import(')) return false;
  // A very deep tree overflows the stack, which must not fail the build.
  return searchSyntaxTree(file, code).catch(() => true);
}

/** Returns whether a module has a `SETUP_CALL` in a function or class, or imports a computed path. */
async function searchSyntaxTree(file: string, code: string): Promise<boolean> {
  const { parseSync, Visitor } = await import('rolldown/utils');
  let isFound = false;
  const search = ({ start, end }: ESTree.Span) =>
    (isFound ||= SETUP_CALL.test(code.slice(start, end)));
  new Visitor({
    ArrowFunctionExpression: search,
    FunctionDeclaration: search,
    FunctionExpression: search,
    ClassBody: search,
    ImportExpression: ({ source }) => (isFound ||= source.type !== 'Literal'),
  }).visit(parseSync(file, code).program);
  return isFound;
}
