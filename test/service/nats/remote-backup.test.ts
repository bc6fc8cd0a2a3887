import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Msg } from '@nats-io/transport-node';
import { NatsTransport } from '../../../src/transport/nats/nats-transport.ts';
import type { ServiceStatus } from '../../../src/node/api/service-status.ts';
import type { Backup } from '../../../src/service/backup/backup.ts';
import { serveNodeReports } from '../../../src/service/nats/node-report.ts';
import { serveBackups, fetchBackup } from '../../../src/service/nats/remote-backup.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';

describeOnNats('a backup over NATS', () => {
  let server: NatsServer;
  beforeAll(async () => void (server = await NatsServer.start()));
  afterAll(() => server.stop());

  /** A backup that exceeds the NATS payload limit. */
  const backup = { kind: 'kv', snapshot: 'x'.repeat(3e6) };

  /** Connects a leader that serves backups and a client that isn't a cluster member. */
  async function connect(cluster: string, create: () => Backup = () => backup) {
    const connectAs = (id: string) => NatsTransport.connect(server.url, cluster, id, () => {});
    const [leader, client] = await Promise.all([connectAs('n0'), connectAs('asker')]);
    const service = { leader: 'n0' } as ServiceStatus;
    serveNodeReports(leader, () => {
      return { node: 'n0', process: '', state: 'serving', lostMessages: 0, service };
    });
    const logs: unknown[] = [];
    serveBackups(leader, 'n0', create, (...entry) => logs.push(entry));
    await leader.connection.flush();
    return [leader, client, logs] as const;
  }

  test('is delivered completely to two concurrent clients', async () => {
    const [leader, client] = await connect('whole');
    const fetched = ['one', 'two'].map((name) => fetchBackup(client, name));
    expect(await Promise.all(fetched)).toEqual([backup, backup]);
    await Promise.all([leader.close(), client.close()]);
  });

  const fail = () => {
    throw new Error('no\nstate');
  };

  test.each([
    ['created', fail],
    ['encoded', () => ({ kind: 'kv', snapshot: { toJSON: fail } as never })],
  ])('that cannot be %s fails with the reason, which the leader logs', async (name, create) => {
    const attempts = [create, () => backup];
    const [leader, client, logs] = await connect(name, () => attempts.shift()?.() as Backup);
    await expect(fetchBackup(client, 'one')).rejects.toThrow(/n0 cannot create a backup: .*state/s);
    expect(logs).toEqual([['Node n0 cannot create a backup: Error: no\nstate', 'error']]);
    expect(await fetchBackup(client, 'two')).toEqual(backup);
    await Promise.all([leader.close(), client.close()]);
  });

  test('waits for the acknowledgment of each chunk before it sends the next chunk', async () => {
    const [leader, client] = await connect('slow');
    const chunks: Msg[] = [];
    const subject = 'maelstate.slow.one.backup';
    client.connection.subscribe(subject, { callback: (_, chunk) => void chunks.push(chunk) });
    client.connection.publish('maelstate.slow.n0.backup', '"one"', { reply: subject });
    for (let count = 1; count < 4; count++) {
      while (chunks.length < count) await client.connection.flush();
      for (let round = 0; round < 20; round++) {
        await leader.connection.flush();
        await client.connection.flush();
      }
      expect(chunks).toHaveLength(count);
      chunks.at(-1)?.respond();
    }
    await Promise.all([leader.close(), client.close()]);
  });
});
