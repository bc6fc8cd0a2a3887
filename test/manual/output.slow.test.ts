import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import {
  applyDiff,
  getFileName,
  handWrittenPages,
  isPrinted,
  parseCodeBlocks,
  parseExamples,
  parseShownCommands,
  prepareClone,
  readPage,
} from '../support/markdown.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';
import { isThorough } from '../support/runs.ts';
import { isCheckedInEveryRun } from './checked-pages.ts';

const root = join(import.meta.dirname, '../..');
const { folder, runShell } = createCliRunner();

/** Files that readers create. A command on one page can use a file from another page. */
const exampleFiles = handWrittenPages.flatMap((page) =>
  parseCodeBlocks(readPage(page)).filter((block) => getFileName(block)),
);

const examples = handWrittenPages.flatMap((page) =>
  parseExamples(readPage(page)).map((example, index) => ({
    name: `${page}, command ${index + 1}`,
    page,
    ...example,
  })),
);

describe('documented command output', () => {
  const named = examples.map((example): [string, typeof example] => [example.name, example]);

  it('every diff that precedes a command applies to its source file', () => {
    const changes = examples.flatMap(({ change }) => change?.text ?? []);
    expect(changes.map((change) => applyDiff(change).path).length).toBeGreaterThan(10);
  });

  it('the README shows the verdict of npm start', async () => {
    const { scripts } = JSON.parse(readPage('package.json'));
    const shown = parseCodeBlocks(readPage('README.md')).find(({ language }) => language === 'log');
    prepareClone(join(folder, 'start'), []);
    const { stdout } = await runShell(`${scripts.start} --simulate --seed 1`, 'start');
    const valueCount = /\d+ values/;
    expect(stdout.replace(valueCount, '')).toContain(shown?.text.replace(valueCount, ''));
  }, 60_000);

  it.concurrent.each(named.filter(([, { page }]) => isThorough || isCheckedInEveryRun(page)))(
    '%s prints the documented output',
    async (name, example) => {
      const subfolder = name.replaceAll(/\W+/g, '-');
      const { file, command, change } = example;
      const isNamed = (block: (typeof exampleFiles)[0]) =>
        command.includes(` ${getFileName(block)} `);
      prepareClone(join(folder, subfolder), file ? [file] : exampleFiles.filter(isNamed), change);
      const { stdout } = await runShell(command, subfolder);
      const shown = example.shown.split('\n');
      const missing = shown.filter((line) => !isPrinted(line, stdout));
      expect({ shown: shown.length > 0, missing, stdout }).toEqual({
        shown: true,
        missing: [],
        stdout,
      });
    },
    600_000,
  );
});

describe('commands and files in the manual', () => {
  it('the documentation uses only commands and options that exist', async () => {
    const shown = handWrittenPages.flatMap((page) => parseShownCommands(readPage(page)));
    const names = [...new Set(shown.map(({ name }) => name))];
    const unknown = names.map(async (name) => {
      const { stdout } = await runShell(`${root}/bin/maelstate ${name} --help`);
      const known = new Set(stdout.match(/(?<=\s)--?[a-z][a-z-]*/g));
      if (known.size === 0) return [name];
      // `run` passes unknown options to the node.
      const flags = shown.flatMap((command) => (command.name === name ? command.flags : []));
      return name === 'run' ? [] : flags.filter((flag) => !known.has(flag));
    });
    expect((await Promise.all(unknown)).flat()).toEqual([]);
  });

  it('the files that readers create pass the type check', async () => {
    const clone = join(folder, 'types');
    prepareClone(clone, exampleFiles);
    const config = {
      extends: join(root, 'tsconfig.json'),
      compilerOptions: { lib: ['es2023', 'dom'], types: [], paths: {} },
    };
    const named = { ...config, files: exampleFiles.map(getFileName), include: [] };
    writeFileSync(join(clone, 'tsconfig.json'), JSON.stringify(named));
    const { stdout } = await runShell(`${root}/node_modules/.bin/tsc -p .`, 'types');
    expect([exampleFiles.length > 3, stdout]).toEqual([true, '']);
  });
});
