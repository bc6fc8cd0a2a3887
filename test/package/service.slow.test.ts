import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { READY_LINE } from '../support/nats/service-process.ts';
import { waitUntil } from '../support/wait-until.ts';
import { installPackage } from './installed-package.ts';
import { UserFolder } from './user-folder.ts';

const client = `
import { connect } from 'maelstate/client';
import locks from './locks.ts';
const client = await connect(locks, { nats: process.env.NATS_URL, cluster: 'prod' });
await client.acquire({ lock: 'a', owner: 'me' });
console.log(JSON.stringify(await client.holders()));
await client.close();
`;

describeOnNats('a lock service that runs from the installed package', () => {
  const installed = installPackage();
  const folder = new UserFolder(installed, 'locks', dirname(process.execPath));
  let server: NatsServer;
  beforeAll(async () => (server = await NatsServer.start()));
  afterAll(async () => {
    await server.stop();
    rmSync(installed, { recursive: true });
  });

  test('serves a write and a read', async () => {
    const source = readFileSync(join(import.meta.dirname, '../../machines/locks/locks.ts'), 'utf8');
    folder.write('locks.ts', source);
    folder.write('client.ts', client);
    const args = `run locks.ts --nats ${server.url} --cluster prod --nodes n0 --data-dir data`;
    const node = folder.start('maelstate', ...args.split(' '));
    try {
      let log = '';
      node.stderr?.on('data', (chunk) => (log += chunk));
      await waitUntil(() => READY_LINE.test(log), 'the node is ready');
      const command = `NATS_URL=${server.url} node --import maelstate/typescript client.ts`;
      expect(JSON.parse(await folder.run(command))).toEqual({ holders: { a: 'me' } });
    } finally {
      node.kill('SIGKILL');
    }
  });
});
