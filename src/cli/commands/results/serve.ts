import { existsSync, realpathSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { UsageError } from '../../../node/wire/usage-error.ts';
import { commandLine } from '../../terminal/command-name.ts';
import { waitForInterruption } from '../../terminal/interruption.ts';
import {
  formatExampleCommand,
  buildPlayerPage,
  playedNodes,
} from '../../test-runner/player-page.ts';

/** The options of `maelstate serve`. */
export interface ServeFlags {
  /** 0 picks a free port. */
  port: number;
  host: string;
  /** URL of a Stately inspector to which the page may forward events. */
  forward?: string;
}

/**
 * Serves saved reports and the live inspector until the process is interrupted.
 *
 * @param folder a directory of saved runs, or a single run
 * @throws UsageError if the server cannot listen on the address
 */
export async function runServeCommand(
  folder: string,
  { port, host, forward }: ServeFlags,
): Promise<void> {
  const isRun = existsSync(join(folder, 'run.json'));
  const root = isRun ? resolve(realpathSync(folder), '../..') : folder;
  const { getRunPagePath, startViewerServer } =
    await import('../../../harness/viewer/viewer-server.ts');
  const player = { renderPage: buildPlayerPage, nodes: playedNodes };
  const options = { root, forwardUrl: forward ?? null, example: formatExampleCommand(), player };
  const server = await startViewerServer(options, port, host).catch((error: Error) => {
    throw new UsageError(
      `Cannot listen on ${host}:${port}: ${error.message}. Use --port 0 to pick a free port.`,
    );
  });
  const { address } = server;
  const page = isRun ? getRunPagePath(root, relative(root, realpathSync(folder))) : '/';
  process.stdout.write(
    `${isRun ? 'The run is' : 'Runs are listed'} at ${address}${page} (press Ctrl-C to stop)\n` +
      `To inspect live nodes, open ${address}/nodes and run ${commandLine} test … --inspect=${address.replace(/^http/, 'ws')}\n`,
  );
  await waitForInterruption();
  server.close();
}
