import { tmpdir } from 'node:os';
import { type LaunchCommand, resolveLaunchCommand } from '../../bundler/launch/launch.ts';
import { loadNode } from '../../bundler/load-node.ts';
import type { NodeProgram } from '../../node/api/define-node.ts';
import {
  type ConfiguredNode,
  parseNodeArguments,
} from '../../node/runtime/options/command-line.ts';
import { checkOptions } from '../../harness/runner/check-options.ts';
import { checkBinary } from '../../harness/runner/check-binary.ts';
import type { TestOptions } from '../../harness/runner/test-options.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import type { NodeCommand } from '../options/format-command.ts';
import { checkOnNats } from './host-on-nats.ts';
import { getStaleBuildWarning } from './program-source.ts';

/** The options of a test, and the program of its nodes: a statechart in this process, or an executable. */
export interface PreparedTest {
  options: TestOptions;
  node: NodeCommand & ({ program: NodeProgram } | { launch: LaunchCommand | undefined });
}

/**
 * Loads the node and validates the options.
 *
 * @throws UsageError if the options are invalid or the node cannot be run
 */
export async function prepareTest(
  options: TestOptions,
  { bin, args, onNats }: NodeCommand,
  isSimulated: boolean,
): Promise<PreparedTest> {
  if (isSimulated) {
    if (onNats) throw new UsageError('--nats cannot be combined with --simulate');
    const program = parseNodeArguments(await loadNode(bin), args);
    warnIfStale(bin);
    return { options: withDisk(options, program), node: { bin, args, program } };
  }
  checkOptions(options, false);
  if (onNats) checkOnNats(options, bin !== '');
  if (bin === '') return { options, node: { bin, args, onNats, launch: undefined } };
  const launch = await resolveLaunchCommand(bin, args);
  checkBinary(launch.bin);
  warnIfStale(bin);
  if (launch.stores && !options.disk) warnIfDataIsReused(args);
  return { options, node: { bin, args, onNats, launch } };
}

/** The checkers assume that the nodes start without data. */
function warnIfDataIsReused(args: readonly string[]): void {
  if (!args.some((word) => /^--data-dir(=|$)/.test(word))) return;
  process.stderr.write(
    `Warning: With --data-dir, the nodes load the data of earlier tests, which can make the verdict wrong. A relative path starts at ${tmpdir()}. To give each test an empty directory, use --disk keep instead.\n`,
  );
}

function warnIfStale(bin: string): void {
  const outdated = getStaleBuildWarning(bin);
  if (outdated) process.stderr.write(`${outdated}\n`);
}

/**
 * Adds a simulated disk if the node has a data directory, and validates the options.
 *
 * @throws UsageError if the options are invalid
 */
export function withDisk(
  options: TestOptions,
  { name, stores, dataDir }: ConfiguredNode,
): TestOptions {
  const disk = options.disk ?? (dataDir ? 'keep' : undefined);
  if (disk && !stores)
    throw new UsageError(
      `--disk has no effect because ${name} does not persist data. If it emits disk events, export defineNode({ machine, stores: true }).`,
    );
  const changed = disk ? { ...options, disk } : options;
  checkOptions(changed, true);
  return changed;
}
