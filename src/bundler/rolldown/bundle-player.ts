import { join } from 'node:path';
import type { PageChart } from '../../diagram/page-chart.ts';
import { packageFolder } from '../../package-folder.ts';
import { getRelativeImportPath } from '../node-file.ts';
import { bundle } from './bundle.ts';

/** The node, workload, and scenarios to embed in an interactive player page. */
export interface PlayerBundleInput {
  /** The node's file name, for display. */
  name: string;
  /** Absolute path of the node module, or `undefined` if the node is an executable. */
  module: string | undefined;
  /** The name under which the module exports the node. Defaults to `default`. */
  exportName?: string | undefined;
  /** The node's options that differ from their defaults. */
  options: Record<string, unknown> | undefined;
  /** A built-in workload name, or the absolute path of a workload module. */
  workload: string | { file: string };
  /** The workload's settings that differ from their defaults. */
  settings?: Record<string, unknown> | undefined;
  /**
   * Diagrams of the node's machine and its child machines, by machine ID. `undefined` for an
   * executable.
   */
  charts: Readonly<Record<string, PageChart>> | undefined;
  scenarios: readonly {
    name: string;
    captions?: Readonly<Record<number, string>>;
    requests?: Readonly<Record<number, string>>;
    choices: readonly string[];
    isFailure?: boolean;
  }[];
}

/** Defines `process.env`, which many nodes read and browsers lack. */
const PROCESS_SHIM = 'globalThis.process ??= { env: {} };';

/** Shows an error that prevents the player from starting, in place of the page's placeholder. */
const STARTUP_ERROR_HANDLER = `for (const type of ['error', 'unhandledrejection'])
  globalThis.addEventListener?.(type, ({ message, reason }) => {
    const root = document.getElementById('play');
    if (root?.childElementCount === 0) root.textContent = 'The player failed to start: ' + (message ?? reason);
  });`;

/** The prebuilt player code that every player page includes. */
const playerFile = join(packageFolder, 'dist/for-bundles/play.js');

/**
 * Bundles the interactive player together with the node module.
 *
 * @returns the page's script
 * @throws UsageError with the source location if bundling fails
 */
export async function bundlePlayer(input: PlayerBundleInput): Promise<string> {
  const { name, module, workload, ...data } = input;
  const toLiteral = (value: unknown) => JSON.stringify(value);
  const isCustomWorkload = typeof workload === 'object';
  const entry = [
    module === undefined
      ? 'const played = {};'
      : `import * as all from ${toLiteral(module)}; const played = { module: { ...all, default: all[${toLiteral(input.exportName ?? 'default')}] } };`,
    `import { showPlayer } from ${toLiteral(playerFile)};`,
    isCustomWorkload
      ? `import own from ${toLiteral(workload.file)}; const workload = { ...own, module: ${toLiteral(getRelativeImportPath(module ?? '', workload.file))} };`
      : `const workload = ${toLiteral(workload)};`,
    `void showPlayer({ ...played, ...${toLiteral({ file: name, ...data })}, workload });`,
  ].join('\n');
  const { code: script } = await bundle(module ?? playerFile, {
    entry,
    // A banner would precede the directive for strict mode, and disable it.
    output: { format: 'iife', minify: true, intro: PROCESS_SHIM + STARTUP_ERROR_HANDLER },
  });
  return script;
}
