import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { Plugin } from 'rolldown';
import { findInstalledPackage, type InstalledPackage } from './installed-package.ts';
import { type BundledPackage, createPackageRuntime } from './package-runtime.ts';

/**
 * The start of the call in which Rolldown wraps a CommonJS module. License comments can precede it.
 * A package that was bundled before it was published has similar calls, but they follow the
 * definition of their helper.
 */
const COMMONJS_WRAPPER =
  /^((?:\s|\/\/.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*var require_\S* = (?:\/\* @__PURE__ \*\/ )?)(__commonJS[\w$]*)\(/;

/** Rolldown declares a variable for other modules if they import a script lazily or as a namespace. */
const SHARED_VARIABLE = /__esm|\bvar \S+_exports\S* = /;

/** A `require` of a fixed name that survives bundling names a built-in or missing module, or an addon. */
const FIXED_REQUIRE = /\brequire\("[^"]*"\)/g;

/** Many addons are found by `bindings`, which reads its caller's file name from the stack. */
const isBindings = (file: string) => findInstalledPackage(file)?.name === 'bindings';

/**
 * Creates a plugin that lets bundled packages find their addons, workers, and data files.
 *
 * It edits only the code around each module, after the bundler has chosen all names. Removing a
 * package from the bundle, or editing it earlier, would rename variables in functions whose source
 * code is part of a machine's version.
 *
 * @param packagesWithFiles receives the names of the packages that use their location
 */
export function createPackageFilesPlugin(packagesWithFiles: Set<string>): Plugin {
  const addonImporters = new Set<string>();
  return {
    name: 'package-files',
    resolveId: {
      order: 'post',
      // Leaves addons and missing modules to Node.js, which fails only if the package loads them.
      async handler(id, importer = '', { kind }) {
        if (kind === 'import-statement' || !findInstalledPackage(importer)) return undefined;
        const resolved = await this.resolve(id, importer, { kind });
        // Unlike Node.js, Rolldown doesn't try the extension of addons.
        const target = resolved ?? (await this.resolve(`${id}.node`, importer, { kind }));
        if (target?.id.endsWith('.node')) addonImporters.add(importer);
        else if (resolved) return undefined;
        return { id, external: true };
      },
    },
    async renderChunk(chunk, { modules }) {
      const packages: Record<string, BundledPackage> = {};
      let edited = '';
      let position = 0;
      for (const [file, { code }] of Object.entries(modules)) {
        const owner = findInstalledPackage(file);
        const start = owner && code ? chunk.indexOf(code, position) : -1;
        if (!owner || !code || start < 0) continue;
        const { inputFormat, importedIds = [] } = this.getModuleInfo(file) ?? {};
        const importsAddon = addonImporters.has(file);
        const bindings = modules[importedIds.find(isBindings) ?? '']?.code;
        const bindingsLoader = bindings?.match(/\bvar (require_\S*) = /)?.[1];
        const edit =
          inputFormat === 'es'
            ? editEsModule(file, code)
            : await editCommonJsModule(file, code, bindingsLoader, importsAddon);
        if (edit.usesLocation) {
          packages[file] = { ...owner, version: readVersion(owner), importsAddon };
          packagesWithFiles.add(owner.name);
        }
        edited += chunk.slice(position, start) + edit.code;
        position = start + code.length;
      }
      if (packagesWithFiles.size === 0) return null;
      // No line moves, so the source map stays valid.
      return { code: edited + chunk.slice(position) + generateRuntime(packages), map: null };
    },
    // Rolldown simplifies code after `renderChunk`. If `require` were already a parameter by then, it
    // would inline more variables, which changes the source code of functions.
    generateBundle(_, outputs) {
      for (const output of Object.values(outputs)) {
        if (output.type !== 'chunk' || packagesWithFiles.size === 0) continue;
        output.code = output.code.replaceAll(
          /__packageScope, ?\(?([\w$]*)\)?/g,
          '(require, __filename, __dirname, $1)',
        );
      }
    },
  };
}

interface ModuleEdit {
  code: string;
  usesLocation: boolean;
}

function editEsModule(file: string, code: string): ModuleEdit {
  if (!code.includes(pathToFileURL(file).href)) return { code, usesLocation: false };
  const check = `__packageRuntime().checkVersion(${JSON.stringify(file)});`;
  return { code: check + code, usesLocation: true };
}

/**
 * Registers even a module that doesn't use its location, because a computed `require` can name it.
 *
 * @param bindingsLoader the variable through which the module loads `bindings`, if it does
 */
async function editCommonJsModule(
  file: string,
  code: string,
  bindingsLoader: string | undefined,
  importsAddon: boolean,
): Promise<ModuleEdit> {
  const findsAddon = importsAddon || bindingsLoader !== undefined || isBindings(file);
  const usesLocation = findsAddon || (await readsModuleScope(code));
  const parameters = usesLocation ? `__packageScope, (${bindingsLoader ?? ''})` : '()';
  const define = (wrapper: string) =>
    `__packageRuntime().define(${JSON.stringify(file)}, ${bindingsLoader}, ${wrapper}, ${parameters} => `;
  if (COMMONJS_WRAPPER.test(code))
    return {
      code: code.replace(COMMONJS_WRAPPER, (_, start, wrapper) => start + define(wrapper)),
      usesLocation,
    };
  // Rolldown inlines a script that has no exports. A function would hide any variable that it adds.
  if (!usesLocation || SHARED_VARIABLE.test(code)) return { code, usesLocation };
  return { code: `${define('(body) => body')}() => {${code}})();`, usesLocation };
}

/** Returns whether a bundled module reads `require`, `__filename`, or `__dirname`. */
async function readsModuleScope(code: string): Promise<boolean> {
  const rest = code.replaceAll(FIXED_REQUIRE, 'fixed()');
  if (!/\b(require|__filename|__dirname)\b/.test(rest)) return false;
  // Unlike a search, `define` skips comments, strings, properties, and local variables.
  const { transformSync } = await import('rolldown/utils');
  const mark = '__readsModuleScope';
  const harmless = { 'typeof require': 'fixed', 'require.main': 'fixed' };
  const define = { ...harmless, require: mark, __filename: mark, __dirname: mark };
  return transformSync('module.cjs', rest, { define, tsconfig: false }).code.includes(mark);
}

function readVersion({ directory }: InstalledPackage): string | undefined {
  try {
    return JSON.parse(readFileSync(`${directory}package.json`, 'utf8')).version;
  } catch {
    return undefined; // Generated packages can lack a manifest.
  }
}

/** A built file has no `__filename` if Node.js runs it as an ES module. */
const generateRuntime = (packages: Record<string, BundledPackage>) => `
function __packageRuntime() {
  return (__packageRuntime.instance ??= (${createPackageRuntime})(
    typeof __filename === 'string' ? __filename : globalThis.process.argv[1] ?? 'bundle',
    ${JSON.stringify(packages)},
  ));
}`;
