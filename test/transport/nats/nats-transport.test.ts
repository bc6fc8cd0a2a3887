import { setImmediate as nextIteration } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import type { NatsConnection } from '@nats-io/transport-node';
import { connectToNats } from '../../../src/transport/nats/connect-to-nats.ts';
import { NatsTransport } from '../../../src/transport/nats/nats-transport.ts';
import { type MessageChunk, MessageChunker } from '../../../src/transport/nats/message-chunker.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { waitUntil } from '../../support/wait-until.ts';

/**
 * Waits until the receivers have handled every message that the senders have sent. The server handles
 * a connection's commands in order, so a sender's flush ends after the server has routed its messages,
 * and a receiver's flush ends after they have arrived. A message that is missing then will never arrive.
 */
async function waitForDelivery(senders: NatsConnection[], receivers: NatsConnection[]) {
  await nextIteration(); // A batch is published at the end of the tick.
  for (const connection of [...senders, ...receivers]) await connection.flush();
}

describeOnNats('NatsTransport', () => {
  let server: NatsServer;
  let connection: NatsConnection;
  const transports: NatsTransport[] = [];

  beforeAll(async () => {
    server = await NatsServer.start();
    connection = await connectToNats(server.url, 'test');
  });
  afterAll(async () => {
    await Promise.all(transports.map((wire) => wire.close()));
    await connection.close();
    await server.stop();
  });

  /** Connects an endpoint and records the messages that it receives and logs. */
  async function connectEndpoint(cluster: string, id: string) {
    const log: string[] = [];
    const heard: unknown[] = [];
    const wire = await NatsTransport.connect(server.url, cluster, id, (text) => log.push(text));
    wire.listen(wire.getSubject(id), (line) => heard.push(line));
    await wire.connection.flush();
    transports.push(wire);
    return { wire, nats: wire.connection, log, heard };
  }

  test('delivers a message only within its cluster', async () => {
    const [n0, n1, foreign] = await Promise.all([
      connectEndpoint('a', 'n0'),
      connectEndpoint('a', 'n1'),
      connectEndpoint('b', 'n1'),
    ]);
    n0.wire.send({ src: 'n0', dest: 'n1', body: { type: 'hello', big: 1 } }, 7);
    await waitForDelivery([n0.nats], [n1.nats, foreign.nats]);
    expect(n1.heard).toEqual([
      { src: 'n0', dest: 'n1', body: { type: 'hello', big: 1, msg_id: 7 } },
    ]);
    expect(foreign.heard).toEqual([]);
  });

  test('converts a stored number only in a reply', async () => {
    const [n0, n1] = await Promise.all([connectEndpoint('d1', 'n0'), connectEndpoint('d1', 'n1')]);
    const values = ['\uE000number:5'];
    n0.wire.send({ src: 'n0', dest: 'n1', body: { type: 'append_entries', values } });
    n0.wire.send({ src: 'n0', dest: 'n1', body: { type: 'read_ok', in_reply_to: 1, values } });
    await waitForDelivery([n0.nats], [n1.nats]);
    expect(n1.heard).toMatchObject([{ body: { values } }, { body: { values: [5] } }]);
  });

  test('stays connected if a destination is too long for a subject', async () => {
    const { wire, log } = await connectEndpoint('long', 'n0');
    wire.send({ src: 'n0', dest: `http-${'a'.repeat(5000)}`, body: { type: 'read_ok' } });
    await wire.connection.flush();
    expect(log).toEqual([]);
  });

  test('ignores invalid JSON and logs it once', async () => {
    const { nats, log, heard } = await connectEndpoint('c', 'n0');
    for (const text of ['{', 'hello', '{"src": "n1"}']) connection.publish('maelstate.c.n0', text);
    await waitForDelivery([connection], [nats]);
    expect(heard).toEqual([{ src: 'n1' }]);
    expect(log).toEqual([
      expect.stringMatching(/^Ignoring a message on maelstate\.c\.n0 that is not valid JSON: /),
    ]);
  });

  test('keeps receiving after a listener throws, and logs that once', async () => {
    const { wire, nats, log, heard } = await connectEndpoint('throws', 'n0');
    wire.listen('maelstate.throws.bug', (line) => (line as any).body.type);
    await nats.flush();
    for (const name of ['bug', 'bug', 'n0']) connection.publish(`maelstate.throws.${name}`, '{}');
    await waitForDelivery([connection], [nats]);
    expect(heard).toEqual([{}]);
    expect(log).toEqual([expect.stringContaining('maelstate.throws.bug: TypeError')]);
  });

  test('reconnects after the system clock has stepped back', async () => {
    const { nats, log } = await connectEndpoint('clock', 'n0');
    const { now } = Date;
    const clock = jest.spyOn(Date, 'now').mockImplementation(() => now() - 3_600_000);
    try {
      await nats.reconnect();
      await waitUntil(() => log.at(-1)?.startsWith('Reconnected'));
    } finally {
      clock.mockRestore();
    }
    expect(log).toHaveLength(2);
  });

  test('sends the messages that follow one above the limit of the send buffer', async () => {
    const [n0, n1] = await Promise.all([connectEndpoint('h', 'n0'), connectEndpoint('h', 'n1')]);
    n0.wire.publish('maelstate.h.n2', 'x'.repeat(9 * 2 ** 20));
    n0.wire.send({ src: 'n0', dest: 'n1', body: { type: 'small' } });
    await waitForDelivery([n0.nats], [n1.nats]);
    expect([n1.heard.length, n0.log]).toEqual([1, []]);
  });

  test('reassembles oversized messages from several senders in order', async () => {
    const [n0, n1, n2] = await Promise.all([
      connectEndpoint('d', 'n0'),
      connectEndpoint('d', 'n1'),
      connectEndpoint('d', 'n2'),
    ]);
    const big = (src: string) => ({
      src,
      dest: 'n2',
      body: { type: 'big', text: 'ü'.repeat(2 ** 21) },
    });
    const small = { src: 'n0', dest: 'n2', body: { type: 'small' } };
    n0.wire.send(big('n0'));
    n0.wire.send(small);
    n1.wire.send(big('n1'));
    await waitForDelivery([n0.nats, n1.nats], [n2.nats]);
    expect(n2.heard.length).toBe(3);
    expect(n2.heard.filter((message) => !isDeepStrictEqual(message, big('n1')))).toEqual([
      big('n0'),
      small,
    ]);
  });

  test('batches messages to a peer after that peer has sent a batch', async () => {
    const [n0, n1] = await Promise.all([connectEndpoint('e', 'n0'), connectEndpoint('e', 'n1')]);
    const messages: string[] = [];
    connection.subscribe('maelstate.e.n1', {
      callback: (_, data) => void messages.push(data.string()),
    });
    await connection.flush();
    const hello = (number: number) => ({ src: 'n0', dest: 'n1', body: { type: 'hello', number } });
    for (const number of [1, 2]) n0.wire.send(hello(number));
    await waitForDelivery([n0.nats], [n1.nats, connection]);
    const requests = [1, 2].map((msg_id) => ({
      src: 'n1',
      dest: 'n0',
      body: { type: 'ask', msg_id },
    }));
    connection.publish('maelstate.e.n0', JSON.stringify(requests));
    await waitForDelivery([connection], [n0.nats]);
    expect(n0.heard).toEqual(requests);
    for (const number of [3, 4]) n0.wire.send(hello(number));
    await waitForDelivery([n0.nats], [n1.nats, connection]);
    expect(n1.heard).toEqual([1, 2, 3, 4].map(hello));
    expect(messages.map((text) => JSON.parse(text))).toEqual([
      hello(1),
      hello(2),
      [3, 4].map(hello),
    ]);
  });

  test('loses only the affected message when a chunk is lost', () => {
    const [sender, receiver] = [new MessageChunker(), new MessageChunker()];
    const join = (part: MessageChunk) => receiver.join(part)?.toString();
    const parts = () => sender.split(Buffer.from('abcde'), 2);
    const without = (lost: number) => parts().toSpliced(lost, 1);
    for (const lost of [0, 1, 2]) {
      expect([...without(lost), ...parts()].flatMap((part) => join(part) ?? [])).toEqual(['abcde']);
    }
  });

  test('drops messages when the send buffer is full, then recovers', async () => {
    const n0 = await connectEndpoint('e', 'n0');
    const text = 'x'.repeat(2 ** 19);
    // Nothing is flushed during a single event loop iteration.
    for (let i = 0; i < 40; i++)
      n0.wire.send({ src: 'n0', dest: 'n1', body: { type: 'big', text } });
    expect(n0.log).toEqual(['Dropping messages because NATS is disconnected or cannot keep up']);
    await n0.nats.flush(); // Follows the confirmation of the first megabyte.
    await n0.nats.flush(); // Follows the confirmation of the rest.
    const n1 = await connectEndpoint('e', 'n1');
    n0.wire.send({ src: 'n0', dest: 'n1', body: { type: 'small' } });
    await waitForDelivery([n0.nats], [n1.nats]);
    expect(n1.heard).toMatchObject([{ body: { type: 'small' } }]);
  });

  test('recovers when the send buffer overflows while a confirmation is pending', async () => {
    const [n0, n1] = await Promise.all([connectEndpoint('g', 'n0'), connectEndpoint('g', 'n1')]);
    // The first message requests a confirmation, which doesn't cover the others.
    for (const mebibytes of [2, 9, 9])
      n0.wire.publish('maelstate.g.n2', 'x'.repeat(mebibytes * 2 ** 20));
    await n0.wire.connection.flush(); // Follows the first confirmation.
    await n0.wire.connection.flush(); // Follows the second.
    n0.wire.send({ src: 'n0', dest: 'n1', body: { type: 'small' } });
    await waitForDelivery([n0.nats], [n1.nats]);
    expect(n1.heard).toMatchObject([{ body: { type: 'small' } }]);
  });

  test.each(['', 'a.b', 'a b', '>', '*'])('rejects the endpoint name "%s"', async (id) => {
    const { wire } = await connectEndpoint('f', 'n0');
    expect(() => wire.getSubject(id)).toThrow('Invalid name');
  });

  test('closes promptly when the server is down', async () => {
    const lost = await NatsServer.start();
    const wire = await NatsTransport.connect(lost.url, 'lost', 'n0', () => {});
    await lost.stop();
    await waitUntil(() => !wire.isOpen, 'the transport notices the disconnect', 5000);
    await wire.close(1); // before the first reconnection attempt
    expect(wire.connection.isClosed()).toBe(true);
  }, 10_000);

  test('authenticates with NATS_TOKEN and does not reveal it in errors', async () => {
    const protectedServer = await NatsServer.start('--auth', 'sesame');
    try {
      await expect(connectToNats(protectedServer.url, 'test')).rejects.toThrow(
        /Cannot connect to NATS at \S+: .*authoriz/i,
      );
      process.env['NATS_TOKEN'] = 'sesame';
      const authenticated = await connectToNats(protectedServer.url, 'test');
      await authenticated.close();
      process.env['NATS_TOKEN'] = 'simsalabim';
      await expect(connectToNats(protectedServer.url, 'test')).rejects.not.toThrow('simsalabim');
    } finally {
      delete process.env['NATS_TOKEN'];
      await protectedServer.stop();
    }
  });

  test('rejects a URL that contains a password', async () => {
    await expect(connectToNats('nats://me:secret@127.0.0.1', 'test')).rejects.toThrow(
      'NATS_PASSWORD',
    );
  });
});
