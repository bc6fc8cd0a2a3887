import { afterEach, expect, test } from '@jest/globals';
import { CallMonitor } from '../../support/postgres/bank/call-monitor.ts';
import { CURRENT_RELEASE, Deployment } from '../../support/postgres/bank/deployment.ts';
import { WITNESS, Workload } from '../../support/postgres/bank/workload.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { PREVIOUS_RELEASE, withReleases } from '../../support/releases.ts';

withReleases(describeOnPostgres)('the previous release with shards', () => {
  const deployment = new Deployment();
  afterEach(() => deployment.stop('shard-upgrade'));

  test('loses and repeats nothing through an upgrade, a rollback, crashes, and a later deployment', async () => {
    await deployment.start(
      { release: PREVIOUS_RELEASE, version: 1, entry: 'url' },
      { processes: 2, serviceOptions: { shards: 4 } },
    );
    const workload = new Workload(deployment, 1);
    const calls = new CallMonitor(deployment);
    await workload.start();
    await calls.start(workload);
    workload.watch();

    const keys: string[] = [];
    async function expectHealthy() {
      await deployment.waitForBalance();
      await workload.expectProgress();
      await calls.expectProgress();
      keys.push(`key${keys.length}`);
      for (const key of keys) await workload.send('keyed', { type: 'deposit', dollars: 1 }, key);
      expect((await workload.get('keyed')).context.deposits).toBe(keys.length);
    }
    const replace = async (index: number, release: string) => {
      await deployment.replace(deployment.processes[index] as never, { release });
      await expectHealthy();
    };

    await replace(0, CURRENT_RELEASE);
    // While no shard moves, each release counts the other's permits.
    const mixedSince = Date.now();
    await calls.expectFullRound();
    calls.expectWithinLimit(mixedSince);
    await replace(0, PREVIOUS_RELEASE);
    await replace(0, CURRENT_RELEASE);
    for (const crashing of deployment.processes) {
      await deployment.kill(crashing);
      await deployment.waitUntilReady(await deployment.launch(crashing.port, crashing.build));
      await expectHealthy();
    }
    await replace(1, CURRENT_RELEASE);
    await workload.expectWatchers({ mayHaveGaps: true });

    const upgradedSince = Date.now();
    workload.mayReject = true; // A migrated actor's shard can move back to the old version.
    await deployment.roll({ version: 2 });
    await expectHealthy();
    await workload.expectWatchers({ mayHaveGaps: false });
    calls.expectWithinLimit(upgradedSince);
    await workload.expectBalances();
    expect(new Set(deployment.getJobStarts(WITNESS)).size).toBe(1);
  }, 600_000);
});
