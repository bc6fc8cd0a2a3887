import type { PluginContext } from 'rolldown';
import { findInstalledPackage, isOwnFile } from '../packages/installed-package.ts';
import { ENTRY_ID } from './bundle.ts';

/**
 * The end of the name of a module that accesses files without `node:fs`. The import graph would miss
 * a name that is passed to `process.getBuiltinModule` or to the result of `createRequire`.
 */
const FS_BYPASS_SPECIFIER = /(child_process|sqlite3?)['"]/;

/**
 * Calls that can't see private copies. They don't count in packages, because fs-extra and pino
 * contain them for features that few nodes use.
 */
const FS_BYPASS_CALLS = [
  /\b(opendirSync|realpathSync\.native|watch)\(/,
  // The copy of a link is a regular file.
  /\b(linkSync|symlinkSync|readlink(Sync)?|isSymbolicLink)\b/,
  // A fixed path usually names a package or a configuration file, so only computed paths count.
  /\b(require|loadEnvFile)\((?!\s*(['"][^'"]*['"])?[\s,]*\))/,
  // The previous pattern can't find the calls of a `require` function that has another name.
  /(?<!\brequire = )createRequire\([^)]*\)(?!\(['"][^'"]*['"]\))/,
];

/**
 * Returns whether a node may bypass the `fs` functions that the simulator redirects to private
 * copies. Searches the user's modules and their packages, but not maelstate or its dependencies.
 */
export function detectFsBypass(context: PluginContext): boolean {
  const ids = new Set([ENTRY_ID]);
  for (const id of ids) {
    const { code, importedIds = [], dynamicallyImportedIds = [] } = context.getModuleInfo(id) ?? {};
    const patterns = [FS_BYPASS_SPECIFIER, ...(findInstalledPackage(id) ? [] : FS_BYPASS_CALLS)];
    if (patterns.some((pattern) => pattern.test(code ?? ''))) return true;
    for (const imported of [...importedIds, ...dynamicallyImportedIds])
      if (!isOwnFile(imported)) ids.add(imported);
  }
  return false;
}
