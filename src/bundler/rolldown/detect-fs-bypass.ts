import type { PluginContext } from 'rolldown';
import type { ESTree } from 'rolldown/utils';
import { findInstalledPackage, isOwnFile } from '../packages/installed-package.ts';
import { ENTRY_ID } from './bundle.ts';

/**
 * The end of the name of a module that accesses files without `node:fs`. The import graph would miss
 * a name that is passed to `process.getBuiltinModule` or to the result of `createRequire`.
 */
const FS_BYPASS_SPECIFIER = /(child_process|sqlite3?)['"]/;

/** Code that clears the module cache, as import-fresh does, loads files that change. */
const MODULE_CACHE = /\brequire\.cache\b/;

/**
 * Calls that can't see private copies. They don't count in packages, because fs-extra and pino
 * contain them for features that few nodes use.
 */
const FS_BYPASS_CALLS = [
  /\b(opendirSync|realpathSync\.native|watch)\(/,
  // The copy of a link is a regular file.
  /\b(linkSync|symlinkSync|readlink(Sync)?|isSymbolicLink)\b/,
  // Loaders with a computed path.
  /\b(import|require(\.resolve)?|loadEnvFile)\((?!\s*(['"][^'"]*['"])?[\s,]*\))/,
  // The previous pattern can't find the calls of a `require` function that has another name.
  /(?<!\brequire = )createRequire\([^)]*\)(?!\(['"][^'"]*['"]\))/,
];

/**
 * Loaders with a fixed path. They count only in a function. At the top level of a module, they
 * usually load its configuration, and the simulator's trials show whether they work.
 */
const FIXED_PATH_LOAD =
  /\bloadEnvFile\(|\b(require(\.resolve)?|createRequire\([^)]*\))\(\s*['"][./]/;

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
  if (findInstalledPackage(file)) return false;
  if (FS_BYPASS_CALLS.some((pattern) => pattern.test(code))) return true;
  return FIXED_PATH_LOAD.test(code) && FIXED_PATH_LOAD.test(await extractFunctions(file, code));
}

/** Returns the source code of a module's functions and classes. */
async function extractFunctions(file: string, code: string): Promise<string> {
  const { parseSync, Visitor } = await import('rolldown/utils');
  const parts: string[] = [];
  const add = ({ start, end }: ESTree.Span) => parts.push(code.slice(start, end));
  new Visitor({
    ArrowFunctionExpression: add,
    FunctionDeclaration: add,
    FunctionExpression: add,
    ClassBody: add,
  }).visit(parseSync(file, code).program);
  return parts.join('\n');
}
