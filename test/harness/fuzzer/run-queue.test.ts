import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { connect } from '@nats-io/transport-node';
import { RunQueue } from '../../../src/harness/fuzzer/queue/run-queue.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';

describeOnNats('the run queue', () => {
  test('opens again, and keeps its results, in an account that requires max_bytes', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'run-queue-'));
    const config = join(directory, 'nats.conf');
    const account = 'jetstream { max_file: 1G, max_bytes_required: true }';
    writeFileSync(
      config,
      `accounts { APP { ${account}, users: [{ user: app, password: app }] } }\nno_auth_user: app`,
    );
    const server = await NatsServer.start('-c', config);
    const connection = await connect({ servers: server.url });
    try {
      await (await RunQueue.open(connection)).report('id', { seed: 7 } as never);
      const queue = await RunQueue.open(connection);
      expect(await queue.getCompletedSeeds('id')).toEqual(new Set([7]));
    } finally {
      await connection.close();
      await server.stop();
      rmSync(directory, { recursive: true });
    }
  });
});
