import { existsSync, readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import JSON5 from 'json5';
import type { TsconfigCompilerOptions } from 'rolldown/utils';
import { findInAncestors } from '../find-in-ancestors.ts';

/*
 * Rolldown reads `tsconfig.json` itself, but fails if a file that it extends or references is
 * missing. That is normal after `npm ci --omit=dev`, so this module reads the files that do exist.
 */

/** The compiler options that affect the output. `baseUrl` and the targets of `paths` are absolute. */
export interface CompilerOptions extends TsconfigCompilerOptions {
  baseUrl?: string;
  paths?: Record<string, string[]>;
}

interface TsconfigFile {
  extends?: string | string[];
  references?: { path: string }[];
  compilerOptions?: CompilerOptions;
}

/** Options whose `paths` are still relative, to `baseUrl` or else to `pathsFolder`. */
type InheritedOptions = CompilerOptions & { pathsFolder?: string };

/** Rolldown's resolver reports errors only as text. */
export const reportsMissingTsconfig = (error: string): boolean =>
  error.includes('Tsconfig not found');

/** Returns whether a Rolldown error means that a `tsconfig.json` refers to a missing file. */
export function isMissingTsconfig({ code, message }: { code?: string; message: string }): boolean {
  return code === 'TSCONFIG_ERROR' && reportsMissingTsconfig(message);
}

/** Returns the options of the `tsconfig.json` nearest to a source file, ignoring missing files. */
export function readCompilerOptions(source: string): CompilerOptions {
  const file = findInAncestors(dirname(source), 'tsconfig.json');
  if (file === undefined) return {};
  // Vite's templates keep the application's options in a referenced file.
  const referenced = (readTsconfig(file).references ?? []).flatMap(
    ({ path }) => findTsconfigAt(resolve(dirname(file), path)) ?? [],
  );
  const {
    pathsFolder,
    paths = {},
    ...options
  }: InheritedOptions = Object.assign(
    {},
    ...[...referenced.toReversed(), file].map((config) => inheritOptions(config, [])),
  );
  const root = dirname(file);
  const toAbsolute = (base: string, path: string) =>
    resolve(base, path.replace('${configDir}', root));
  const baseUrl = options.baseUrl && toAbsolute(root, options.baseUrl);
  const absolutePaths = Object.entries(paths).map(([pattern, targets]) => [
    pattern,
    targets.map((target) => toAbsolute(baseUrl ?? pathsFolder ?? root, target)),
  ]);
  return { ...options, baseUrl, paths: Object.fromEntries(absolutePaths) };
}

/** Returns the paths to try for an import, according to `paths` and `baseUrl`. */
export function mapImportPath(id: string, { paths = {}, baseUrl }: CompilerOptions): string[] {
  const matches = Object.entries(paths).flatMap(([pattern, targets]) => {
    const [prefix = '', suffix] = pattern.split('*');
    if (suffix === undefined) return id === pattern ? { rank: Infinity, targets } : [];
    if (!id.startsWith(prefix) || !id.slice(prefix.length).endsWith(suffix)) return [];
    const star = id.slice(prefix.length, id.length - suffix.length);
    return { rank: prefix.length, targets: targets.map((path) => path.replace('*', () => star)) };
  });
  const [best] = matches.toSorted((a, b) => b.rank - a.rank);
  return [...(best?.targets ?? []), ...(baseUrl ? [join(baseUrl, id)] : [])];
}

/** @param derived The files that extend `file`, to stop at a cycle. */
function inheritOptions(file: string, derived: readonly string[]): InheritedOptions {
  if (derived.includes(file)) return {};
  const { extends: bases = [], compilerOptions: own = {} } = readTsconfig(file);
  const inherited = [bases].flat().map((name) => {
    const base = findBase(name, file);
    return base && inheritOptions(base, [...derived, file]);
  });
  const isRelative = own.baseUrl !== undefined && !own.baseUrl.startsWith('${configDir}');
  return Object.assign(
    {},
    ...inherited,
    own,
    own.paths && { pathsFolder: dirname(file) },
    isRelative && { baseUrl: resolve(dirname(file), own.baseUrl as string) },
  );
}

function findBase(name: string, from: string): string | undefined {
  if (name.startsWith('.') || isAbsolute(name)) return findTsconfigAt(resolve(dirname(from), name));
  const { resolve: resolvePackage } = createRequire(from);
  for (const id of [name, `${name}.json`, `${name}/tsconfig.json`]) {
    try {
      if (resolvePackage(id).endsWith('.json')) return resolvePackage(id);
    } catch {
      // The package isn't installed, or it has no such file.
    }
  }
  return undefined;
}

function findTsconfigAt(path: string): string | undefined {
  return [path, `${path}.json`, join(path, 'tsconfig.json')].find(
    (file) => existsSync(file) && statSync(file).isFile(),
  );
}

/** JSON5 accepts the comments and trailing commas that TypeScript allows. */
const readTsconfig = (file: string): TsconfigFile => JSON5.parse(readFileSync(file, 'utf8'));
