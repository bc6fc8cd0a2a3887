import { statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { compileBundle } from './load-module.ts';
import type { NodeLoader } from './load-node.ts';
import { type Bundle, importsNodeApi } from './rolldown/bundle.ts';
import { bundleNode } from './rolldown/bundle-node.ts';
import {
  bundleLibraries,
  hasSharedLibraries,
  type KeptLibraries,
} from './rolldown/share-libraries.ts';

/** The kernel's clock for file times lags by up to one tick. */
const MAX_FILE_TIME_ERROR_MS = 20;

/** A result that holds until one of its files changes. */
interface Cached<T> {
  value: T;
  files: readonly string[];
  startedAt: number;
}

/**
 * Loads the successive edits of a node. XState and maelstate are bundled and evaluated once, so V8
 * keeps its optimized code for them. The user's files and packages are loaded again for each edit.
 */
export class EditLoader {
  #libraries: Cached<KeptLibraries> | undefined;

  /** Returns the loader for one edit. Listing the node's imports and loading it share a bundle. */
  forEdit(): NodeLoader {
    const bundles = new Map<string, Cached<Bundle>>();
    return {
      importsNodeApi,
      bundleNode: async (file, kind, mode) => {
        if (kind !== 'node' || mode !== 'debug') return bundleNode(file, kind, mode);
        const listFiles = ({ sourceFiles = [] }: Bundle) =>
          sourceFiles.map((path) => resolve(dirname(file), path));
        const bundle = await refresh(bundles.get(file), () => this.#bundle(file), listFiles);
        bundles.set(file, bundle);
        return bundle.value;
      },
      compile: (file, bundle) =>
        compileBundle(file, bundle, { libraries: this.#libraries?.value.exports ?? {} }),
    };
  }

  async #bundle(file: string): Promise<Bundle> {
    const listFiles = ({ moduleIds }: KeptLibraries) => [...moduleIds].filter(isAbsolute);
    this.#libraries = await refresh(this.#libraries, () => loadLibraries(file), listFiles);
    const bundle = await bundleNode(file, 'node', 'debug', this.#libraries.value);
    return hasSharedLibraries(bundle) ? bundle : bundleNode(file, 'node', 'debug');
  }
}

async function loadLibraries(file: string): Promise<KeptLibraries> {
  const { bundle, moduleIds } = await bundleLibraries(file);
  const exports = {};
  // With this file name, errors don't show the libraries as the user's code.
  compileBundle(join(dirname(file), 'node_modules/libraries.cjs'), bundle, {
    libraries: exports,
  })();
  return { exports, moduleIds };
}

/** Returns a cached result if none of its files has changed since it was read, or else a new one. */
async function refresh<T>(
  cached: Cached<T> | undefined,
  create: () => Promise<T>,
  listFiles: (value: T) => string[],
): Promise<Cached<T>> {
  const isUnchanged = (file: string) => {
    const changedAt = statSync(file, { throwIfNoEntry: false })?.ctimeMs ?? Infinity;
    return changedAt < cached!.startedAt - MAX_FILE_TIME_ERROR_MS;
  };
  if (cached?.files.every(isUnchanged)) return cached;
  const startedAt = Date.now();
  const value = await create();
  return { value, files: listFiles(value), startedAt };
}
