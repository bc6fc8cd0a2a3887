import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { checkLinearizability } from '../../src/harness/checkers/linearizability/check-linearizability.ts';
import type { TimedOperation } from '../../src/harness/checkers/linearizability/model.ts';
import {
  type LockInput,
  lockModel,
} from '../../src/harness/checkers/linearizability/lock-model.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { installPackage } from './installed-package.ts';
import { UserFolder } from './user-folder.ts';

/**
 * The source of a script in which three workers compete for one lock and print the history of their
 * operations. They stop when the file `done` appears.
 */
const clients = `
import { existsSync } from 'node:fs';
import { connect } from 'maelstate/client';
import locks from './locks.ts';
const client = await connect(locks, { nats: process.env.NATS_URL, cluster: 'prod' });
const operations: object[] = [];
const end = performance.now() + 120_000;
async function work(owner: string) {
  let process = owner;
  for (let f: 'acquire' | 'release' = 'acquire'; performance.now() < end && !existsSync('done'); ) {
    const call = performance.now();
    const operation = { process, input: { f, lock: 'a', owner }, call };
    const result = await client[f]({ lock: 'a', owner }).catch((error) => error);
    if (!(result instanceof Error)) {
      operations.push({ ...operation, return: performance.now() });
      f = f === 'acquire' ? 'release' : 'acquire';
    } else if (result.isDefinite) f = 'acquire';
    else {
      operations.push({ ...operation, return: null }); // The outcome is unknown, so the worker retries.
      process += '+';
    }
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
await Promise.all(['ann', 'bob', 'cy'].map(work));
await client.close();
console.log(JSON.stringify(operations));
`;

/** The lock model, extended so that the current holder can acquire the lock again. */
const model: typeof lockModel = {
  ...lockModel,
  step: (holder, input, output) =>
    input.f === 'acquire' && holder === input.owner
      ? holder
      : lockModel.step(holder, input, output),
};

describeOnNats('a lock service that runs from the installed package', () => {
  const installed = installPackage();
  const folder = new UserFolder(installed, 'locks', dirname(process.execPath));
  let server: NatsServer;
  beforeAll(async () => (server = await NatsServer.start()));
  afterAll(async () => {
    await server.stop();
    rmSync(installed, { recursive: true });
  });

  test('stays linearizable and available while each node is killed and restarted', async () => {
    const source = readFileSync(join(import.meta.dirname, '../../machines/locks/locks.ts'), 'utf8');
    folder.write('locks.ts', source);
    folder.write('clients.ts', clients);
    const start = async (id: string) => {
      const clusterArgs = `--nats ${server.url} --cluster prod --id ${id} --nodes n0,n1,n2`;
      const args = `run locks.ts ${clusterArgs} --data-dir data`.split(' ');
      const node = folder.start('maelstate', ...args);
      await new Promise((resolve) => node.stderr?.once('data', resolve));
      return node;
    };
    const nodes = await Promise.all(['n0', 'n1', 'n2'].map(start));

    const output = folder.run(
      `NATS_URL=${server.url} node --import maelstate/typescript clients.ts`,
    );
    for (const [index, id] of ['n0', 'n1', 'n2'].entries()) {
      await delay(2500);
      nodes[index]?.kill('SIGKILL');
      await delay(500);
      nodes[index] = await start(id); // Otherwise, the next kill could leave no majority.
    }
    await delay(2500);
    folder.write('done', '');
    const operations: TimedOperation<LockInput, never>[] = JSON.parse(await output);
    for (const node of nodes) node.kill('SIGKILL');

    const completionTimes = operations
      .flatMap((operation) => operation.return ?? [])
      .toSorted((a, b) => a - b);
    const longestPauseMs = Math.max(
      ...completionTimes.slice(1).map((end, index) => end - (completionTimes[index] as number)),
    );
    process.stderr.write(
      `${completionTimes.length} operations; the longest pause was ${Math.round(longestPauseMs)} ms\n`,
    );
    expect(completionTimes.length).toBeGreaterThan(50);
    expect(checkLinearizability(model, operations).valid).toBe(true);
  });
});
