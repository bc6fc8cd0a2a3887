import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { installPackage } from '../package/installed-package.ts';
import {
  bypassNpx,
  getFileName,
  handWrittenPages,
  parseCodeBlocks,
  parseExamples,
  parseShellCommands,
  prepareClone,
  readPage,
} from '../support/markdown.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { isThorough } from '../support/runs.ts';
import { isCheckedInEveryRun } from './checked-pages.ts';
import { Session } from './session.ts';

const root = join(import.meta.dirname, '../..');

/** Commands that need a browser, more processes, other hosts, or earlier runs. Their own tests cover them. */
const NEEDS_MORE =
  /maelstate (member|worker|play .*\.py|(test|explore) .*--nats)| store\/(\w+\/\d|wrong)|HOST(?!:4222)|:\/\/(?!HOST:4222|127\.0\.0\.1:428|localhost:428)|--postgres|flags\.backup/;

const NAMES_CLONE_FILE = / (bin|machines|test)(\/|$)/;

/** Files that a page assumes that the reader has, and the sources that stand in for them. */
const STAND_INS = {
  'lists.ts': 'machines/txn-list-append/txn-list-append.ts',
  'locks.ts': 'machines/locks/locks.ts',
  'locks.mts': 'machines/locks/locks.ts',
  'warehouse.ts': 'test/examples/marketplace/warehouse.ts',
  'node.py': 'src/cli/templates/python.py',
};

const exampleFiles = handWrittenPages
  .flatMap((page) => parseCodeBlocks(readPage(page)))
  .filter((block) => getFileName(block));

const clones = mkdtempSync(join(tmpdir(), 'manual-'));
const project = installPackage();
afterAll(() => {
  for (const folder of [clones, project]) rmSync(folder, { recursive: true });
});

function getCommands(page: string): string[] {
  return parseShellCommands(readPage(page))
    .flatMap((line) => line.split(/ && (?=npx )/))
    .filter((line) => /^(npx maelstate|curl|until curl) /.test(line) && !NEEDS_MORE.test(line));
}

const usesClone = (page: string) =>
  getCommands(page).some((command) => NAMES_CLONE_FILE.test(command));

const places = {
  'a clone': {
    isBestFor: usesClone,
    base: clones,
    executable: join(root, 'bin/maelstate'),
    prepare: (folder: string) => prepareClone(folder, []),
    /** Omits the commands whose output `output.slow.test.ts` compares. */
    select(page: string): string[] {
      const compared = new Set(parseExamples(readPage(page)).map(({ command }) => command));
      return getCommands(page).filter((command) => !compared.has(bypassNpx(command)));
    },
  },
  'a project that has the package installed': {
    isBestFor: (page: string) => !usesClone(page),
    base: project,
    executable: join(project, 'node_modules/.bin/maelstate'),
    prepare: (folder: string) => mkdirSync(folder),
    /** Omits the commands that use files of the clone, or the results of such commands. */
    select(page: string): string[] {
      const usesResults = (command: string) =>
        usesClone(page) && / (store\/|request )/.test(command);
      return getCommands(page).filter(
        (command) => !NAMES_CLONE_FILE.test(command) && !usesResults(command),
      );
    },
  },
};

it.each([
  ['a clone', root],
  ['a project', project],
])('npx maelstate runs the local package in %s', (_, cwd) => {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const args = ['--offline', '--cache', join(clones, 'npm-cache'), 'maelstate', '--version'];
  expect(execFileSync('npx', args, { cwd, encoding: 'utf8' })).toContain(version);
});

describeOnNats("the manual's commands", () => {
  let nats: NatsServer;
  let session: Session | undefined;
  beforeAll(async () => {
    nats = await NatsServer.start();
  });
  afterEach(() => session?.stop());
  afterAll(() => nats.stop());

  describe.each(Object.entries(places))('in %s', (_, place) => {
    const { base, executable, prepare, select, isBestFor } = place;
    const pages = handWrittenPages.filter(
      (page) =>
        (isThorough || (isCheckedInEveryRun(page) && isBestFor(page))) && select(page).length > 0,
    );

    it.each(pages)(
      '%s',
      async (page) => {
        const folder = join(base, page.replaceAll(/\W/g, '-'));
        prepare(folder);
        const commands = select(page);
        for (const file of exampleFiles) {
          writeFileSync(join(folder, getFileName(file) as string), file.text);
        }
        for (const [name, source] of Object.entries(STAND_INS)) {
          const isGenerated = commands.some((line) => line.includes(` new ${name.split('.')[0]} `));
          if (!isGenerated || name === 'locks.ts')
            copyFileSync(join(root, source), join(folder, name));
        }
        session = new Session(folder, executable, nats.url);
        for (const command of commands) {
          const { status, output } = await session.run(command);
          // A shortened test can have any verdict, and a request can name an actor that doesn't exist.
          const hasVerdict = /^npx maelstate (test|explore|challenge|verify) /.test(command);
          const isAccepted = status === 0 || (hasVerdict && (status === 1 || status === 2));
          const isMalformed = /"code":1[02]\b/.test(output);
          expect({ command, hasRun: isAccepted && !isMalformed, output }).toEqual({
            command,
            hasRun: true,
            output,
          });
        }
      },
      600_000,
    );
  });
});
