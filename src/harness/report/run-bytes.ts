import { existsSync } from 'node:fs';
import { ByteCounter } from '../cluster/network/byte-counter.ts';
import { isClient } from '../cluster/network/network.ts';
import type { RunFolder } from '../results/saved-run.ts';

/** Counts the bytes in the message journal if the run's results were saved without them. */
export function withByteCounts(run: RunFolder): RunFolder {
  const { net } = run.results;
  if (!net || net.servers.bytes !== undefined || !existsSync(run.messagesFile)) return run;
  const counter = new ByteCounter();
  for (const line of run.messages()) {
    if (line.type === 'send' && !isClient(line.src) && !isClient(line.dest)) counter.add(line.body);
  }
  const servers = { ...net.servers, ...counter.result() };
  return { ...run, results: { ...run.results, net: { ...net, servers } } };
}
