import { once } from 'node:events';
import type { StartedCli } from './cli-runner.ts';

/**
 * Returns the URL that a `maelstate serve` process prints for the selected run or, if no run is selected,
 * for live nodes.
 */
export async function readInspectorUrl({ child }: Pick<StartedCli, 'child'>): Promise<string> {
  const [chunk] = await once(child.stdout as NodeJS.ReadableStream, 'data');
  const [, address] =
    /(?:The run is at|To inspect live nodes, open) (http:\S+)/.exec(String(chunk)) ?? [];
  if (!address) throw new Error(`maelstate serve printed no address: ${chunk}`);
  return address;
}
