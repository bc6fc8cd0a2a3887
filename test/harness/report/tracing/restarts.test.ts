import { expect, it } from '@jest/globals';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import { traceFormat, type WireFormat } from './traced-run.ts';

/** Sends each peer the values since a cursor, which isn't reset when that peer restarts. */
const cursors: WireFormat = (self) => {
  let [sent, round] = [0, 0];
  return {
    tick() {
      const values = [...self.values].slice(sent);
      sent = self.values.size;
      self.send(self.peers, { type: 'push', values, cursor: `${self.id}:${++round}` });
    },
    push: ({ values }) => values.forEach((value: number) => self.store(value)),
  };
};

it('the excerpt shows what a restarted origin was sent, although a cursor hides the deliveries', async () => {
  const operations = [
    { time: 0, worker: 0, f: 'broadcast', value: 1000 },
    { time: 0.9e9, worker: 1, f: 'read', value: null },
  ];
  const schedule: Fault[] = [{ kind: 'kill', nodes: ['n0'], from: 1, to: 1.5 }];
  const { excerpt } = await traceFormat(cursors, {
    nodeCount: 3,
    latency: 200,
    topology: 'total',
    operations,
    schedule,
  });
  expect(excerpt[0]?.[1]).toMatch(/n0 restarted[^]* n[12]→n0 push {"values":\[\]/);
});
