import { describe, expect, it } from '@jest/globals';
import { runs } from '../../../support/runs.ts';
import { modelCheckMachine } from '../model-check-machine.ts';
import { createServerNode, type Server, servers } from './servers.ts';

/* Checks that the operations that `verify --operations N` generates expose simple bugs. */

describe.each(Object.entries<Server>(servers))('the operations of %s', (_, server) => {
  const check = (operations: number, bug?: string) =>
    modelCheckMachine(createServerNode(server, bug), server.workload, { nodeCount: 1, operations });

  it('find no violation in a correct server', async () => {
    const operations = Math.min(runs(3, 5), Math.max(...Object.values(server.bugs)));
    expect(await check(operations)).toMatchObject({ end: 'complete' });
  });

  it.each(Object.entries(server.bugs))('expose a server that %s, at N = %d', async (bug, count) => {
    const { end, problem } = await check(count, bug);
    expect(end).toBe('problem');
    expect(problem).not.toMatch(/malformed|stops/);
    expect(problem).toMatch(/(\S+ ){4}/); // A sentence, not just the type of a finding.
  });
});
