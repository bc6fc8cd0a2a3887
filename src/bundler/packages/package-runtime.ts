import type { InstalledPackage } from './installed-package.ts';

/** A package as it was installed when the bundle was built. */
export interface BundledPackage extends InstalledPackage {
  version: string | undefined;
  /** Whether the bundled file requires a native addon by a fixed name. */
  importsAddon: boolean;
}

type ModuleBody = (exports: unknown, module: { exports: unknown }, ...rest: unknown[]) => void;
/** Evaluates a module on the first call, and returns its exports. */
type Loader = () => unknown;

/** A bundled file as it was passed to `define`, and the arguments for its body. */
interface Evaluation {
  file: string;
  owner: BundledPackage;
  loadBindings: Loader | undefined;
  bind: (...scope: unknown[]) => ModuleBody;
  args: Parameters<ModuleBody>;
}

/**
 * Creates the part of a bundle that connects its packages to their installed files. Each evaluation
 * of the bundle has its own instance.
 *
 * The source text of this function is appended to the bundle. It can't use imports, and it reads
 * globals from `globalThis`, because the user's variables can shadow them.
 *
 * @param packages the package of each bundled file that uses its location
 */
export function createPackageRuntime(bundleFile: string, packages: Record<string, BundledPackage>) {
  const { process } = globalThis;
  const { existsSync, readFileSync } = process.getBuiltinModule('node:fs');
  const { createRequire, Module } = process.getBuiltinModule('node:module');
  const { dirname, resolve: resolvePath } = process.getBuiltinModule('node:path');
  const { compileFunction } = process.getBuiltinModule('node:vm');
  const bundleRequire = createRequire(resolvePath(bundleFile));
  const loaders = new globalThis.Map<string, Loader>();
  /** Files that their package has resolved by its own name. Node.js loads and caches them. */
  const selfReferences = new globalThis.Set<string>();
  const replacedByDirectory: Record<string, boolean> = {};

  function isAccessible(file: string): boolean {
    try {
      return existsSync(file);
    } catch {
      return false; // The permission model of Node.js denies access.
    }
  }

  /** Returns whether another version is now installed in the package's place. */
  const isReplaced = (owner: BundledPackage) =>
    (replacedByDirectory[owner.directory] ??= warnIfReplaced(owner));

  function warnIfReplaced({ name, directory, version }: BundledPackage): boolean {
    try {
      const installed = globalThis.JSON.parse(readFileSync(`${directory}package.json`, 'utf8'));
      if (installed.version === version) return false;
      globalThis.console.error(
        `maelstate warning: This build contains ${name} ${version}, but ${installed.version} is installed, so the package may not find the right files. Build it again.`,
      );
      return true;
    } catch {
      return false;
    }
  }

  /** Creates a `require` that returns the bundled copy of a file if there is one. */
  function createPackageRequire(file: string, owner: BundledPackage) {
    const nodeRequire = createRequire(file);
    const resolve = (...args: Parameters<NodeJS.RequireResolve>) => {
      try {
        const path = nodeRequire.resolve(...args);
        if (args[0].startsWith(`${owner.name}/`)) selfReferences.add(path);
        return path;
      } catch (error) {
        try {
          return bundleRequire.resolve(...args); // A plugin can be next to the user's module.
        } catch {
          throw error;
        }
      }
    };
    const load = (id: string): unknown => {
      const path = resolve(id);
      const loader = loaders.get(path);
      if (loader) return loader();
      const isOwnScript = path.startsWith(owner.directory) && !path.endsWith('.node');
      return isOwnScript && !selfReferences.has(path)
        ? loadFromDisk(path, owner)
        : nodeRequire(path);
    };
    resolve.paths = nodeRequire.resolve.paths;
    return globalThis.Object.assign(load, nodeRequire, { resolve });
  }

  /**
   * Bypasses the cache of Node.js, so that the file sees the bundled copy of its package, and
   * simulated nodes don't share it.
   */
  function loadFromDisk(file: string, owner: BundledPackage): unknown {
    // Without a parent, some modules assume that they are the main program.
    const loaded = new Module(
      file,
      globalThis.Object.assign(new Module(bundleFile), { filename: bundleFile }),
    );
    loaded.require = createPackageRequire(file, owner);
    loaders.set(file, () => loaded.exports);
    try {
      (loaded as typeof loaded & { load(file: string): void }).load(file);
    } catch (error) {
      loaders.delete(file);
      throw error;
    }
    return loaded.exports;
  }

  /** Wraps a function so that it finds `file` as its caller in the stack. */
  function callFrom(file: string, target: unknown): unknown {
    const source = 'return new Proxy(target, { apply: (...args) => Reflect.apply(...args) })';
    return compileFunction(source, ['target'], { filename: file })(target);
  }

  /** An addon is often in a separate package, which is upgraded together with its owner. */
  function refuseAddon(id: string): never {
    throw new globalThis.Error(`${id} belongs to another version`);
  }

  function explainMissingFiles({ name, directory, version }: BundledPackage, cause: unknown) {
    const message = `Cannot load the package "${name}", because version ${version} is not installed in ${directory}. Install it there, or build again. Cause: ${cause}`;
    // A package that treats this one as optional checks the code.
    const code = (cause as NodeJS.ErrnoException | undefined)?.code;
    return globalThis.Object.assign(new globalThis.Error(message, { cause }), { code });
  }

  /** Evaluates the bundled code at the location of its installed file. */
  function loadInPackage({ file, owner, loadBindings, bind, args }: Evaluation): void {
    const loadOwnBindings = () => callFrom(file, loadBindings?.());
    bind(createPackageRequire(file, owner), file, dirname(file), loadOwnBindings)(...args);
  }

  /** Evaluates the bundled code at the location of the bundle. */
  function loadWithoutPackage({ owner, loadBindings, bind, args }: Evaluation): void {
    const load = owner.importsAddon && isReplaced(owner) ? refuseAddon : bundleRequire;
    try {
      bind(load, bundleFile, dirname(bundleFile), loadBindings)(...args);
    } catch (error) {
      throw explainMissingFiles(owner, error);
    }
  }

  /** Evaluates the installed file instead of the bundled code, so that stack frames have its name. */
  function loadInstalledCopy({ file, owner, args: [, bundled] }: Evaluation): void {
    bundled.exports = loadFromDisk(file, owner);
  }

  return {
    /**
     * Registers a bundled CommonJS file.
     *
     * @param loadBindings the loader of `bindings`, if the file imports it. That package finds an
     *   addon from the first file in the call stack other than its own.
     * @param createLoader Rolldown's wrapper for CommonJS modules
     * @param bind takes `require`, `__filename`, `__dirname`, and a replacement for `loadBindings`
     */
    define(
      file: string,
      loadBindings: Loader | undefined,
      createLoader: (body: ModuleBody) => Loader,
      bind: Evaluation['bind'],
    ): Loader {
      const owner = packages[file];
      const evaluate: ModuleBody | undefined =
        owner &&
        ((...args) => {
          const evaluation = { file, owner, loadBindings, bind, args };
          if (isReplaced(owner) || !isAccessible(file)) loadWithoutPackage(evaluation);
          else if (owner.name === 'bindings') loadInstalledCopy(evaluation);
          else loadInPackage(evaluation);
        });
      const loader = createLoader(evaluate ?? bind());
      // A computed `require` can load a file before the bundle defines it.
      if (!loaders.has(file)) loaders.set(file, loader);
      return loaders.get(file) as Loader;
    },

    /**
     * Warns if an ES module's package was replaced. The module keeps its location, because most
     * packages work with the files of a later version, and none works without its files.
     */
    checkVersion(file: string): void {
      isReplaced(packages[file] as BundledPackage);
    },
  };
}
