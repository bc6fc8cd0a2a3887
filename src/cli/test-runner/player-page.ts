import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { promisify } from 'node:util';
import { quoteForShell } from '../../bundler/launch/shell-words.ts';
import { isReplayableFailure, readRunFile } from '../../harness/results/saved-run.ts';
import { packageFolder } from '../../package-folder.ts';
import { commandLine, commandName } from '../terminal/command-name.ts';
import { SHRINK_PROGRESS_PREFIX } from '../terminal/shrink-progress.ts';

/** Nodes that come with the package, with their workloads. The first is the example. */
const nodes = new Map([
  ['simple-gossip', 'broadcast'],
  ['echo', 'echo'],
  ['unique-ids', 'unique-ids'],
  ['g-set', 'g-set'],
  ['g-counter', 'g-counter'],
  ['kafka', 'kafka'],
  ['lin-kv', 'lin-kv'],
  ['txn-list-append', 'txn-list-append'],
  ['txn-rw-register', 'txn-rw-register'],
]);

export const playedNodes: readonly string[] = [...nodes.keys()];

const getExamplePath = (node: string) => join(packageFolder, `machines/${node}/${node}.ts`);

/** An example command that makes a run. */
export function formatExampleCommand(): string {
  const [[node, workload] = ['', '']] = nodes;
  const bin = quoteForShell(relative('', getExamplePath(node)));
  return [commandLine, 'test', '-w', workload, '--bin', bin].join(' ');
}

/**
 * Builds the player page for a saved run, including its counterexample if there is one, or for a
 * bundled example node. Uses a child process, so that the node's current source is loaded and the
 * server stays responsive.
 *
 * @throws Error with the child process's messages, without its progress
 */
export async function buildPlayerPage(
  run?: string,
  name = playedNodes[0] as string,
): Promise<string> {
  const savedRun = run === undefined ? undefined : readRunFile(run);
  const models = savedRun?.options.settings['consistencyModels'];
  const settings = models ? ['--consistency-models', String(models)] : [];
  const node = savedRun
    ? [
        '-w',
        savedRun.options.workload,
        ...settings,
        '--bin',
        savedRun.node.bin,
        '--',
        ...savedRun.node.args,
      ]
    : ['-w', nodes.get(name) as string, '--bin', getExamplePath(name)];
  const folder = await mkdtemp(join(tmpdir(), 'play-'));
  const file = join(folder, 'page.html');
  const playArgs = savedRun && isReplayableFailure(savedRun) ? [run as string] : node;
  const args = [process.argv[1] as string, 'play', '-o', file, ...playArgs];
  try {
    await promisify(execFile)(process.execPath, args);
    return await readFile(file, 'utf8');
  } catch (error) {
    const { stderr = '', message } = error as Error & { stderr?: string };
    const lines = stderr
      .split('\n')
      .filter((line) => !line.startsWith(SHRINK_PROGRESS_PREFIX))
      .map((line) => line.replace(new RegExp(`^${commandName}: `), ''));
    throw new Error(lines.join('\n').trim() || message, { cause: error });
  } finally {
    await rm(folder, { recursive: true });
  }
}
