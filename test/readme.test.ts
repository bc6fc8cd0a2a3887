import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import {
  parseCodeBlocks,
  allPages,
  handWrittenPages,
  listFiles,
  parseShellCommands,
  readPage,
  parseAnchorLinks,
  parseAnchors,
  parseLinks,
  getFileName,
  findLines,
} from './support/markdown.ts';

const root = join(import.meta.dirname, '..');
const { scripts } = JSON.parse(readPage('package.json'));
const allSources = ['src', 'machines', 'test'].flatMap((directory) => listFiles(directory, '.ts'));

describe('README.md', () => {
  it('opens with the install-and-run command and the test command', () => {
    expect(parseShellCommands(readPage('README.md')).slice(0, 2)).toEqual([
      expect.stringMatching(/^npm ci && npm start\b/),
      expect.stringMatching(/^npm cit\b/),
    ]);
  });

  it('shows the machine that npm start tests', () => {
    const file = / --bin (\S+\.ts) /.exec(scripts.start)?.[1] as string;
    const blocks = parseCodeBlocks(readPage('README.md')).map(({ text }) => text);
    expect(blocks).toContain(/^export default setup\(.*?^\}\);/ms.exec(readPage(file))?.[0]);
  });
});

it('docs/explanation/architecture.md names only source files that exist', () => {
  const named = [...readPage('docs/explanation/architecture.md').matchAll(/`([\w/-]+\.ts)`/g)].map(
    ([, file]) => file,
  );
  const isMissing = (file?: string) =>
    !allSources.some((source) => `/${source}`.endsWith(`/${file}`));
  expect([named.length > 20, named.filter(isMissing)]).toEqual([true, []]);
});

it('docs/README.md links to every page in docs/, except for the API pages', () => {
  const listed = parseLinks('docs/README.md', readPage('docs/README.md'));
  const unlisted = listFiles('docs', '.md').filter(
    (page) => !listed.includes(page) && !/^docs\/(README\.md|reference\/api\/)/.test(page),
  );
  expect(unlisted).toEqual([]);
});

/**
 * Returns the directories that a page names but that don't exist. A name can be relative to the
 * repository root, to the page, or to another directory that the page names.
 */
function findMissingDirectories(page: string, text: string): string[] {
  const named = [...text.matchAll(/`([a-z][\w./-]*\/)`/g)].map(([, path]) => path as string);
  const origins = ['', dirname(page)];
  const existsUnder = (bases: string[], path: string) =>
    bases.some((base) => existsSync(join(root, base, path)));
  const candidates = named.flatMap((path) => origins.map((base) => join(base, path)));
  return named.filter((path) => !existsUnder([...origins, ...candidates], path));
}

it('findMissingDirectories reports only directories that do not exist', () => {
  const text = '`lin-kv/` and `scenarios/`, `machines/` and `nowhere/`';
  expect(findMissingDirectories('machines/README.md', text)).toEqual(['nowhere/']);
  expect(findMissingDirectories('docs/explanation/architecture.md', '`steps/`')).toEqual([
    'steps/',
  ]);
});

describe.each(allPages)('%s', (page) => {
  const text = readPage(page);

  it('links only to files and headings that exist', () => {
    // The site build creates the reports that its home page links to.
    const files = parseLinks(page, text).filter((path) => !path.startsWith('src/site/reports/'));
    expect(files.filter((path) => !existsSync(join(root, path)))).toEqual([]);
    const brokenLinks = parseAnchorLinks(page, text).filter(
      ({ path, heading }) => !parseAnchors(readPage(path)).includes(heading),
    );
    expect(brokenLinks).toEqual([]);
  });
});

// Generated pages quote doc comments and help output, so only their links are checked.
describe.each(handWrittenPages)('%s', (page) => {
  const text = readPage(page);
  const links = parseLinks(page, text);

  it('names only files, directories, and npm scripts that exist', () => {
    const paths = [...text.matchAll(/`((?:src|test|machines|bin)\/[\w./-]*)`/g)].map(
      ([, path]) => path as string,
    );
    expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);
    const partialPaths = [...text.matchAll(/`((?!store\/)[\w./-]+\/[\w.-]+\.ts)`/g)].map(
      ([, path]) => path,
    );
    expect(
      partialPaths.filter((path) => !allSources.some((file) => `/${file}`.endsWith(`/${path}`))),
    ).toEqual([]);
    // Reference pages also name directories that a run creates.
    const isReference = page.startsWith('docs/reference/');
    expect(isReference ? [] : findMissingDirectories(page, text)).toEqual([]);
    const named = [...text.matchAll(/npm run ([\w:]+)/g)].map(([, name]) => name as string);
    expect(named.filter((name) => !(name in scripts))).toEqual([]);
  });

  it('quotes code exactly as it appears in a linked file', () => {
    const files = links.filter((path) => /\.tsx?$/.test(path));
    const sources = files.map((path) => readPage(path).split('\n'));
    const excerpts = parseCodeBlocks(text).filter(
      (block) => /^tsx?$/.test(block.language) && getFileName(block) === undefined,
    );
    const unknown = excerpts.filter(
      (block) => !sources.some((source) => findLines(block.text.split('\n'), source) !== -1),
    );
    expect(unknown).toEqual([]);
  });
});
