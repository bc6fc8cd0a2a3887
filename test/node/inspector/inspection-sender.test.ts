import { afterEach, describe, expect, it } from '@jest/globals';
import { waitUntil } from '../../support/wait-until.ts';
import type { InspectionRecord } from '../../../src/node/inspector/inspection-event.ts';
import { InspectionSender } from '../../../src/node/inspector/inspection-sender.ts';
import { createSinks } from '../../support/pages/inspection-sink.ts';

const base = {
  _version: '1',
  createdAt: '0',
  rootId: 'n0/x:0',
  sessionId: 'n0/x:0',
  node: 'n0',
  at: 0,
};
const actor = { ...base, type: '@xstate.actor', id: 'a', name: 'node', snapshot: {} } as never;
const snapshot = (index: number) =>
  ({
    ...base,
    type: '@xstate.snapshot',
    id: String(index),
    event: { type: 'go' },
    snapshot: { status: 'active', value: `s${index}` },
  }) as never;

const startSink = createSinks();
const senders: InspectionSender[] = [];
afterEach(() => {
  for (const sender of senders.splice(0)) sender.stop();
});

function startSender(url: string): InspectionSender {
  const sender = new InspectionSender(url);
  senders.push(sender);
  return sender;
}

const getIds = (records: InspectionRecord[]) =>
  records.map((record) => 'id' in record && record.id);

describe('InspectionSender', () => {
  it('sends records that were buffered before it connected, in order', async () => {
    const sink = await startSink();
    const sender = startSender(sink.url);
    sender.send(actor);
    for (let index = 0; index < 100; index++) sender.send(snapshot(index));
    await waitUntil(() => sink.records.length === 101, '101 records have arrived');
    const numbers = Array.from({ length: 100 }, (_, index) => String(index));
    expect(getIds(sink.records)).toEqual(['a', ...numbers]);
  });

  it('flushes its buffer when it is stopped before it connects', async () => {
    const sink = await startSink();
    const sender = startSender(sink.url);
    sender.send(actor);
    sender.send(snapshot(1));
    sender.stop();
    await waitUntil(() => sink.connections[0]?.readyState === 3, 'the connection is closed');
    expect(sink.records).toHaveLength(2);
  });

  it('reports whether the server is unreachable', async () => {
    const sink = await startSink();
    const connectedSender = startSender(sink.url);
    connectedSender.send(actor);
    await waitUntil(() => sink.records.length === 1, 'a record has arrived');
    const closed = await startSink();
    const { url } = closed;
    closed.kill();
    const disconnectedSender = startSender(url);
    await waitUntil(() => disconnectedSender.isUnreachable, 'the connection has failed');
    expect(connectedSender.isUnreachable).toBe(false);
  });

  it('reconnects to a restarted server and resends the current state', async () => {
    const first = await startSink();
    const { port } = first;
    const sender = startSender(first.url);
    sender.send(actor);
    sender.send(snapshot(1));
    await waitUntil(() => first.records.length === 2, 'two records have arrived');
    first.kill();
    await waitUntil(() => first.connections[0]?.readyState === 3, 'the connection is closed');
    const second = await startSink(port);
    await waitUntil(() => second.connections.length > 0, 'the sender has reconnected');
    sender.send(snapshot(2));
    await waitUntil(() => second.records.length >= 2, 'the current state has arrived');
    expect(second.records[0]).toMatchObject({ type: '@xstate.actor' });
    expect(second.records[1]).toMatchObject({ snapshot: { value: expect.stringMatching(/^s/) } });
    await waitUntil(
      () => JSON.stringify(second.records.at(-1)).includes('"s2"'),
      'the latest snapshot has arrived',
    );
  });

  it('drops records when its buffer overflows, then sends the current state', async () => {
    const sink = await startSink();
    const { port } = sink;
    sink.kill();
    const sender = startSender(`ws://127.0.0.1:${port}`);
    sender.send(actor);
    for (let index = 0; index < 10_000; index++) sender.send(snapshot(index));
    const late = await startSink(port);
    await waitUntil(() => late.records.length > 0, 'a record has arrived');
    sender.send(snapshot(10_000));
    await waitUntil(
      () => JSON.stringify(late.records.at(-1)).includes('s10000'),
      'the last snapshot has arrived',
    );
    expect(late.records).toHaveLength(3);
    expect(late.records[1]).toMatchObject({ snapshot: { value: 's9999' } });
  });

  it('uses bounded memory when the server stops reading', async () => {
    const sink = await startSink();
    const sender = startSender(sink.url);
    sender.send(actor);
    await waitUntil(() => sink.records.length === 1, 'the first record has arrived');
    sink.connections[0]?.pause();
    const before = process.memoryUsage().arrayBuffers + process.memoryUsage().heapUsed;
    const large = { ...(snapshot(0) as object), filler: 'x'.repeat(10_000) } as never;
    for (let index = 0; index < 20_000; index++) sender.send(large); // 200 MB
    const retainedBytes =
      process.memoryUsage().arrayBuffers + process.memoryUsage().heapUsed - before;
    expect(retainedBytes).toBeLessThan(80e6);
  });
});
