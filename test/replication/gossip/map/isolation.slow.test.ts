import { spawnSync } from 'node:child_process';
import { expect, it } from '@jest/globals';

/** Lists the source files of a map's rules in which a cluster calls a function. */
function listCalledFiles(value: string, change: string): string[] {
  const script = `
    import { Session } from 'node:inspector/promises';
    await import('maelstate/typescript');
    const session = new Session();
    session.connect();
    await session.post('Profiler.enable');
    await session.post('Profiler.startPreciseCoverage', { callCount: true });
    const g = await import('./src/replication/gossip/index.ts');
    const { GossipCluster } = await import('./test/support/gossip/cluster.ts');
    await session.post('Profiler.takePreciseCoverage');
    const answer = { put: () => ({ change: ${change}, reply: {} }) };
    const node = g.defineReplicated({ requests: { put: g.request() }, value: g.${value}, answer });
    const cluster = new GossipCluster(node, { nodeCount: 3, hasDisks: true, isService: true });
    for (const index of [0, 1, 2]) cluster.start(index);
    cluster.ask(1, { type: 'put' });
    cluster.run(5000);
    const { result } = await session.post('Profiler.takePreciseCoverage');
    console.log(JSON.stringify(result.map(({ url }) => url).filter((url) => url.includes('/gossip/map/'))));`;
  const args = ['--input-type=module', '--eval', script];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  if (!stdout) throw new Error(stderr);
  return JSON.parse(stdout);
}

it("a set runs none of a map's rules, unlike a map", () => {
  expect(listCalledFiles('growingSet', '7')).toEqual([]);
  expect(listCalledFiles('lastWriterWins()', '{ a: 1 }')).not.toEqual([]);
});
