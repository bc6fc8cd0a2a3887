import { homedir, tmpdir } from 'node:os';
import { dirname, isAbsolute, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageFolder } from '../../package-folder.ts';
import type { SavedRun } from '../results/saved-run.ts';

type RunLocation = Pick<SavedRun, 'cwd' | 'node'> & { options: { workload: string } };

/** Matches a position where a path can start: not inside a word, a URL, or another path. */
const PATH_START = String.raw`(?<![\p{L}\d_.…/~-])(?:file://)?`;

/** Matches a path that is absolute or begins with `../`, and captures its directory and its last segment. */
const PATH = new RegExp(
  String.raw`${PATH_START}((?:\.\./)*(?:\.\.)?(?:/[^\s/'"():,]+)+)/([^\s/'"():,]+)`,
  'gu',
);

/**
 * Returns a copy of JSON data with local directory names removed, so that a report is safe to
 * share. A path inside the run's working directory becomes relative. Any other path becomes
 * `…/NAME`.
 */
export function redactPaths<T>(data: T, runs: readonly RunLocation[]): T {
  const redact = createRedactor(runs);
  const visit = (value: unknown): unknown => {
    if (typeof value === 'string') return value.includes('/') ? redact(value) : value;
    if (Array.isArray(value)) return value.map(visit);
    if (typeof value !== 'object' || value === null || 'toJSON' in value) return value;
    const copy: Record<string, unknown> = { ...value };
    for (const key of Object.keys(copy)) copy[key] = visit(copy[key]);
    return copy;
  };
  return visit(data) as T;
}

function createRedactor(runs: readonly RunLocation[]): (text: string) => string {
  const workingDirs = runs.map(({ cwd = process.cwd() }) => cwd).filter((dir) => dir !== '/');
  const fileDirs = runs
    .flatMap(({ node, options }) => [node.bin, ...node.args, options.workload])
    .filter((file) => isAbsolute(file))
    .map((file) => dirname(file));
  const otherDirs = [...fileDirs, resolve(packageFolder), homedir(), tmpdir()].filter(
    (dir) => dir !== '/',
  );
  const roots = new Set([...workingDirs, ...otherDirs].map((dir) => dir.split('/')[1]));
  const cwdDepth = Math.min(...workingDirs.map((dir) => dir.split('/').length - 1));

  // Known directories are matched literally, because they can contain spaces and other delimiters.
  const insideCwd = buildDirectoryPattern(workingDirs, '/');
  const cwdItself = buildDirectoryPattern(workingDirs, String.raw`(?![\p{L}\d_./-])`);
  const insideOther = buildDirectoryPattern(otherDirs, String.raw`/(?:[^\s/'"():,]+/)*`);

  const shorten = (path: string, directory: string, name: string) => {
    const levelsUp = /^(\.\.\/?)*/.exec(directory)?.[0].split('..').length ?? 1;
    // A relative path reveals its location only if it climbs to a top-level directory, such as /home.
    if (levelsUp > 1) return levelsUp >= cwdDepth && /[^./]/.test(directory) ? `…/${name}` : path;
    // JSON pointers in validation errors, such as /offsets/3, look like paths.
    const isFile = roots.has(directory.split('/')[1]) || /\.[a-z]+$/i.test(name);
    return isFile ? `…/${name}` : path;
  };
  return (text) =>
    text
      .replaceAll(insideCwd, '')
      .replaceAll(cwdItself, '.')
      .replaceAll(insideOther, '…/')
      .replaceAll(PATH, shorten);
}

/**
 * Builds a pattern that matches any of the directories followed by `suffix`. A directory may be
 * plain, URL-encoded, or shell-quoted.
 */
function buildDirectoryPattern(directories: readonly string[], suffix: string): RegExp {
  const spellings = directories
    .flatMap((dir) => [dir, pathToFileURL(dir).pathname, dir.replaceAll("'", String.raw`'\''`)])
    .toSorted((a, b) => b.length - a.length)
    .map((text) => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`));
  return new RegExp(`${PATH_START}(?:${spellings.join('|') || '(?!)'})${suffix}`, 'gu');
}
