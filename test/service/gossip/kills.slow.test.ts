import { spawnSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import fc from '../../support/fast-check.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { runs } from '../../support/runs.ts';
import { AppProcess } from './app-process.ts';

const anyRound = fc.record({
  victims: fc.subarray([0, 1, 2], { minLength: 1 }),
  lengths: fc.array(fc.constantFrom(10, 5000, 600_000, 2_000_000), { minLength: 1, maxLength: 3 }),
  waitMs: fc.nat(30),
});
const scenarios = fc.sample(fc.array(anyRound, { minLength: 3, maxLength: 3 }), {
  numRuns: runs(1, 30),
  unbiased: true,
});

/** Returns the acknowledged keys that are missing after the kills. The last round kills every process. */
async function listLostKeys(rounds: (typeof scenarios)[0]): Promise<string[]> {
  const server = await NatsServer.start();
  const all: AppProcess[] = [];
  let count = 0;
  async function start() {
    const options = { nats: server.url, cluster: 'kills', nodes: 'auto' } as const;
    const app = await AppProcess.start({ name: `p${count++}`, ...options });
    all.push(app);
    await app.waitUntilWriting();
    return app;
  }
  try {
    const acknowledged: string[] = [];
    const apps = [await start(), ...(await Promise.all([start(), start()]))];
    for (const [round, { victims: drawn, lengths, waitMs }] of rounds.entries()) {
      const isLast = round === rounds.length - 1;
      const victims = isLast ? [0, 1, 2] : drawn;
      const puts = lengths.map(async (length, index) => {
        const key = `value-${round}-${index}`;
        await apps[victims[index % victims.length]!]!.post('put', { key, length });
        acknowledged.push(key);
      });
      await Promise.race(puts);
      await delay(waitMs);
      await Promise.allSettled([...puts, ...victims.map((index) => apps[index]!.stop('SIGKILL'))]);
      for (const index of isLast ? [0] : victims) apps[index] = await start();
    }
    const heir = apps[0]!;
    acknowledged.push(...all.flatMap((app) => (app === heir ? [] : app.keys.put)));
    const keys = await heir.readKeys();
    return acknowledged.filter((key) => !keys.has(key));
  } finally {
    await Promise.all(all.map((app) => app.stop('SIGKILL')));
    await server.stop();
  }
}

describeOnNats('a gossip service without disks', () => {
  test.each(scenarios.map((rounds, index) => ({ rounds, index })))(
    'keeps every acknowledged write when any of its processes are killed, in scenario $index',
    async ({ rounds }) => expect(await listLostKeys(rounds)).toEqual([]),
    300_000,
  );

  test('keeps a write that a burst of overwrites drops from the history before it is published', async () => {
    const server = await NatsServer.start();
    const script = `
      import { sharedMap } from 'maelstate/gossip';
      import { serve } from 'maelstate/service';
      const map = await serve(sharedMap(), { nats: '${server.url}', cluster: 'burst', nodes: ['n0'] });
      if (process.argv[1] === 'read') console.log(await map.get('order'));
      else await Promise.all([map.set('order', 'paid'), ...Array.from({ length: 2000 }, () => map.set('other', 'x'.repeat(10_000)))]);
      process.kill(process.pid, 'SIGKILL');`;
    const run = (mode: string) =>
      spawnSync(process.execPath, ['--input-type=module', '-e', script, mode]);
    run('write');
    const { stdout } = run('read');
    await server.stop();
    expect(String(stdout)).toBe('paid\n');
  }, 120_000);
});
