import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { copyNodesWithEngines } from './mutation.ts';

const root = join(import.meta.dirname, '../..');

/** Reads a file, given its path in the repository. */
export const readPage = (path: string) => readFileSync(join(root, path), 'utf8');

/**
 * Returns the repository paths of the files under a directory that have the extension. It skips
 * hidden directories, which other tests create and delete while this one runs.
 */
export function listFiles(directory: string, extension: string): string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return entry.name.startsWith('.') ? [] : listFiles(path, extension);
    return path.endsWith(extension) ? [path] : [];
  });
}

/** The paths of all Markdown files in the repository. */
export const allPages = [
  ...readdirSync(root).filter((file) => file.endsWith('.md')),
  ...['docs', 'src', 'machines', 'test'].flatMap((directory) => listFiles(directory, '.md')),
];

export const handWrittenPages = allPages.filter(
  (page) => !readPage(page).startsWith('<!-- Generated '),
);

/** Returns the lines of a page's `sh` blocks, without comments and indentation. */
export function parseShellCommands(text: string): string[] {
  return [...text.matchAll(/```sh\n([^]*?)```/g)]
    .flatMap(([, block = '']) => block.split('\n'))
    .map((line) => line.replace(/(^| )#.*/, '').trim())
    .filter(Boolean);
}

/** A fenced code block in a Markdown page. */
export interface Block {
  language: string;
  text: string;
}

export function parseCodeBlocks(text: string): Block[] {
  return [...text.matchAll(/^```(\w+)\n([^]*?)^```$/gm)].map(([, language = '', inner = '']) => ({
    language,
    text: inner.trimEnd(),
  }));
}

/** Returns the file name from a first line such as `// set.ts`, or `undefined` for other blocks. */
export function getFileName({ language, text }: Block): string | undefined {
  return language === 'ts' ? /^\/\/ ([\w.-]+\.ts)\n/.exec(text)?.[1] : undefined;
}

/** A documented command, with the file that the reader created and the diff applied before it. */
export interface CommandExample {
  /** The command, rewritten by `bypassNpx` to run in a directory from `prepareClone`. */
  command: string;
  file?: Block;
  change?: Block;
  /** The documented output. */
  shown: string;
}

/** Rewrites `npx maelstate` to the executable that npx would run, which saves a second per command. */
export function bypassNpx(command: string): string {
  return command.replaceAll('npx maelstate', 'node_modules/.bin/maelstate');
}

/** Returns the commands that are followed by their output. A diff lasts until its section ends. */
export function parseExamples(text: string): CommandExample[] {
  let file: Block | undefined; // A saved file remains available in later sections.
  return text.split(/^## /m).flatMap((section) => {
    const examples: CommandExample[] = [];
    let command = '';
    let change: Block | undefined;
    for (const block of parseCodeBlocks(section)) {
      if (block.language === 'sh') command = bypassNpx(block.text);
      else if (block.language === 'diff') change = block;
      else if (getFileName(block) !== undefined) file = block;
      else if (block.language === 'text') {
        examples.push({
          command,
          shown: block.text,
          ...(file && command.includes(getFileName(file) as string) && { file }),
          ...(change && { change }),
        });
      }
    }
    return examples;
  });
}

/** Checks that the output contains a line, ignoring indentation. `…` matches the rest of a line. */
export function isPrinted(line: string, output: string): boolean {
  const [head = '', ...rest] = line.trim().split('…');
  const lines = output.split('\n').map((printed) => printed.trim());
  return lines.some((printed) => (rest.length > 0 ? printed.startsWith(head) : printed === head));
}

/** Sets up a directory like a clone of the repository, adds the files, and applies the diff. */
export function prepareClone(directory: string, files: readonly Block[], change?: Block): void {
  mkdirSync(join(directory, 'node_modules/.bin'), { recursive: true });
  symlinkSync(join(root, 'bin/maelstate'), join(directory, 'node_modules/.bin/maelstate'));
  cpSync(join(root, 'machines'), join(directory, 'machines'), { recursive: true });
  for (const name of ['bin', 'test']) symlinkSync(join(root, name), join(directory, name));
  symlinkSync(root, join(directory, 'node_modules/maelstate'));
  for (const name of ['typebox', 'xstate', 'express', '@types']) {
    symlinkSync(join(root, 'node_modules', name), join(directory, 'node_modules', name));
  }
  for (const file of files) writeFileSync(join(directory, getFileName(file) as string), file.text);
  if (change) {
    const { path, source } = applyDiff(change.text);
    if (path.startsWith('src/replication/')) copyNodesWithEngines(directory);
    writeFileSync(join(directory, path), source);
  }
}

/**
 * Applies a diff to the file that its first line names, and returns the path and the new source.
 * Indentation is ignored when matching lines.
 */
export function applyDiff(text: string): { path: string; source: string } {
  const [head = '', ...lines] = text.split('\n');
  const path = head.replace('--- ', '');
  const source = readFileSync(join(root, path), 'utf8').split('\n');
  for (const [, removed = '', added = ''] of `${lines.join('\n')}\n`.matchAll(
    /((?:^-.*\n)+)((?:^\+.*\n)*)/gm,
  )) {
    const old = stripDiffMarkers(removed);
    const start = findLines(old, source);
    if (start === -1) throw new Error(`${path} does not contain these lines:\n${removed}`);
    source.splice(start, old.length, ...stripDiffMarkers(added));
  }
  return { path, source: source.join('\n') };
}

const stripDiffMarkers = (hunk: string) =>
  hunk
    .split('\n')
    .slice(0, -1)
    .map((line) => line.slice(1));

/** Returns the index of `lines` in `source`, ignoring indentation, or -1 if there is no match. */
export function findLines(lines: readonly string[], source: readonly string[]): number {
  const wanted = lines.map((line) => line.trim());
  return source.findIndex((_, start) =>
    wanted.every((line, offset) => source[start + offset]?.trim() === line),
  );
}

/** Returns the paths that a page links to, relative to the repository root. */
export function parseLinks(page: string, text: string): string[] {
  const prose = text.replaceAll(/^```\w+\n[^]*?^```$/gm, '');
  return [...prose.matchAll(/\]\((?!http)([^)#]+)[^)]*\)/g)].map(([, path]) =>
    join(dirname(page), path as string),
  );
}

/** Returns the anchors that a page links to, each with the path of its target page. */
export function parseAnchorLinks(page: string, text: string): { path: string; heading: string }[] {
  return [...text.matchAll(/\]\(((?!http)[^)#]*\.md)?#([^)]+)\)/g)].map(
    ([, path, heading = '']) => ({ path: path ? join(dirname(page), path) : page, heading }),
  );
}

/** Returns the anchor of each heading in a page. */
export function parseAnchors(text: string): string[] {
  return [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

/** A `maelstate` subcommand and its flags, as shown in a page. */
export interface ShownCommand {
  name: string;
  flags: string[];
}

/** Returns all `maelstate` commands in a page, even if they cannot run in a test. */
export function parseShownCommands(text: string): ShownCommand[] {
  const commands = text.matchAll(/(?:npx maelstate|(?<=^|`)maelstate) ([a-z]+)\b([^`\n|&]*)/gm);
  return [...commands].map(([, name = '', rest = '']) => ({
    name,
    flags: (rest.split(/ -- |#/)[0] as string).match(/(?<= )--?[a-z][a-z-]*/g) ?? [],
  }));
}
