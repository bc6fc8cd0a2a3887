import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { watch } from 'node:fs/promises';
import { dirname, extname } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { UsageError } from '../../node/wire/usage-error.ts';
import { splitWords } from '../../bundler/launch/shell-words.ts';
import type { TestOptions } from '../../harness/runner/test-options.ts';
import { type Row, formatSummaryRows } from '../../harness/results/summary/format-rows.ts';
import { assessChallenge } from '../../harness/challenges/assess.ts';
import { findChallenge } from '../../harness/challenges/challenges.ts';
import { formatVerdictHeadline } from '../../harness/results/summary/describe-verdict.ts';
import { runInterruptibly } from '../terminal/interruption.ts';
import { print } from '../terminal/print.ts';
import { stdoutScreen } from '../terminal/screen.ts';
import type { NodeCommand } from '../options/format-command.ts';
import { type PerformedTest, performTest } from './perform-test.ts';
import { prepareTest } from './prepare-test.ts';
import { isSource, findProgramSource, walkSourceFiles } from './program-source.ts';
import type { TestDisplayOptions } from './display-options.ts';

/** Debounce delay, because editors write a file in several steps. */
const DEBOUNCE_MS = 100;

interface RepeatedTest {
  options: TestOptions;
  node: NodeCommand;
  isSimulated: boolean;
  /** The command that builds the node; by default, its language's. */
  build: string | undefined;
}

/**
 * Runs a test now and after each change of the node's source, until Ctrl-C; builds compiled nodes first. Resolves to
 * the exit status.
 */
export async function runInWatchMode(
  { options, node, isSimulated, build: customBuild }: RepeatedTest,
  watching: TestDisplayOptions,
): Promise<number> {
  const file = existsSync(node.bin) ? node.bin : findScriptFile(node.bin);
  const source = findProgramSource(file);
  const build = customBuild ?? source?.build;
  const isBuilt = build !== undefined;
  const perform = async () => {
    if (isBuilt) await runBuild(build);
    return performTest(await prepareTest(options, node, isSimulated), watching);
  };
  await runInterruptibly(async (signal) => {
    while (!signal.aborted) {
      // Watch from now on: the source may change during the test.
      const hasSameExtension = (name: string) => extname(name) === extname(file);
      // A build may write scripts, so ignore files with the output's extension.
      const change = isBuilt
        ? waitForChange(
            listSourceDirectories(source?.folder ?? '.', source?.files),
            signal,
            (name) => isSource(name) && !hasSameExtension(name),
          )
        : waitForChange([dirname(file)], signal, hasSameExtension);
      print(await runAndSummarize(perform, watching.challenge));
      await change;
    }
  });
  return 0;
}

/** Returns a directory, its subdirectories that contain source files, and the directories of `files`. */
const listSourceDirectories = (folder: string, files: readonly string[] = []) =>
  new Set([folder, ...[...files.filter(existsSync), ...walkSourceFiles(folder)].map(dirname)]);

/** Runs a build command, and throws a `UsageError` with its output if it fails. */
async function runBuild(command: string): Promise<void> {
  try {
    await promisify(execFile)('sh', ['-c', command]);
  } catch (error) {
    const { stdout = '', stderr = '' } = error as { stdout?: string; stderr?: string };
    throw new UsageError(`Build command failed: ${command}\n${stdout}${stderr}`.trimEnd());
  }
}

/** Resolves once one of these files changes, or the signal aborts. */
async function waitForChange(
  folders: Iterable<string>,
  signal: AbortSignal,
  isWatched: (name: string) => boolean,
): Promise<void> {
  const found = new AbortController();
  const end = AbortSignal.any([signal, found.signal]);
  const watchDirectory = async (folder: string) => {
    for await (const { filename } of watch(folder, { signal: end })) {
      if (isWatched(filename ?? '')) return await pause(DEBOUNCE_MS);
    }
  };
  try {
    await Promise.race([...folders].map(watchDirectory));
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    found.abort();
  }
}

/** Returns the file that a command such as `python3 node.py` runs. */
function findScriptFile(command: string): string {
  return splitWords(command).findLast((word) => existsSync(word)) ?? command;
}

async function runAndSummarize(
  perform: () => Promise<PerformedTest>,
  challenge?: string,
): Promise<string> {
  const time = new Date().toLocaleTimeString('sv-SE');
  try {
    const { verdict, folder, findingRows, outcome } = await perform();
    const first = formatVerdictHeadline(verdict['valid?'], time, stdoutScreen);
    const { results } = outcome;
    const challengeSpec = challenge === undefined ? {} : findChallenge(challenge);
    const { missed } = assessChallenge(
      challengeSpec,
      verdict['valid?'] === true ? [{ verdict, results }] : [],
    );
    if (verdict['valid?'] === true && missed.length === 0) return first;
    const targets = missed.map((text): Row => [`failed ${challenge}`, text, 'bad']);
    const rows: Row[] = [...findingRows, ...targets, ['report', `${folder}/report.html`, 'copy']];
    return `${first}\n\n${formatSummaryRows(rows, stdoutScreen)}\n`;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return `${time}  ${error.message}`;
  }
}
