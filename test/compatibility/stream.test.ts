import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect, headers as createHeaders } from '@nats-io/transport-node';
import { serve } from 'maelstate/service';
import { streamServices } from '../service/gossip/stream-services.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';

/** Each character is a byte, because a part can end within a character. */
type Messages = [subject: string, bytes: string, chunk?: string][];

const readFixture = (format: number) =>
  readFileSync(join(import.meta.dirname, `fixtures/stream-${format}/messages.ndjson`), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
    .map(([subject, base64, chunk]) => [subject, atob(base64), chunk]) as Messages;

/** Starts the services on streams that hold some messages, and returns their data. */
async function load(messages: Messages) {
  const server = await NatsServer.start();
  const connection = await connect({ servers: server.url });
  try {
    const manager = await jetstreamManager(connection);
    for (const key of Object.keys(streamServices)) {
      const subjects = [`maelstate.default-${key}.all.stored.>`];
      await manager.streams.add({ name: `maelstate-default-${key}`, subjects });
    }
    for (const [subject, bytes, chunk] of messages) {
      const headers = createHeaders();
      if (chunk) headers.set('Maelstate-Part', chunk);
      await manager.jetstream().publish(subject, Buffer.from(bytes, 'latin1'), { headers });
    }
    const group = await serve(streamServices, {
      nats: server.url,
      cluster: 'default',
      nodes: ['n0'],
      log() {},
    });
    const data = [await group.map.entries(), await group.set.read(), await group.counter.read()];
    await group.close();
    return data;
  } finally {
    await connection.close();
    await server.stop();
  }
}

const large = 'é'.repeat(600);
const expected = [
  Object.entries({ batched: 'b', copied: 'c', kept: 'new', large }),
  { value: ['batched', 'copied', 'first', large] },
  { value: 7 },
];

test('a backup of streams opens whole in format 1', async () => {
  const restore = join(import.meta.dirname, 'fixtures/stream-backup-1/backup');
  const group = await serve(streamServices, { restore, log() {} });
  const data = [await group.map.entries(), await group.set.read(), await group.counter.read()];
  await group.close();
  expect(data).toEqual(expected);
});

describeOnNats('the JetStream stream of a gossip service', () => {
  test.each([1, 2, 3, 4])('opens whole in format %i', async (format) => {
    expect(await load(readFixture(format))).toEqual(expected);
  });

  test('is rejected in a newer format', async () => {
    const newer = readFixture(2).map(([subject, text]) => [
      subject,
      text.replace('"format":2', '"format":5'),
    ]);
    await expect(load(newer as Messages)).rejects.toThrow('needs a newer release');
  });
});
