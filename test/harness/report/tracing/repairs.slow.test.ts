import { expect, it } from '@jest/globals';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import { traceFormat, type WireFormat } from './traced-run.ts';
import { base64, extend, flood, plain } from './wire-formats.ts';

/** Clients add 5, 6, and 7 at n0 of a line of three nodes, one second apart. */
const adds = [5, 6, 7].map((value, index) => ({
  time: index * 1e9,
  worker: 0,
  f: 'broadcast',
  value,
}));

/** A read before the first `status` message shows which field delivers values. */
const operations = adds.toSpliced(1, 0, { time: 0.15e9, worker: 1, f: 'read', value: null! });

async function getExcerpt(format: WireFormat, schedule: Fault[], changes = {}) {
  const { excerpt } = await traceFormat(format, { nodeCount: 3, operations, schedule, ...changes });
  return excerpt[0]?.[1].replaceAll(/c\d+/g, 'c').split('\n');
}

/** Tells its neighbors how many values it has, but never repairs a difference. */
const withStatus = (format: WireFormat) =>
  extend(format, (self) => ({
    tick: () => self.send(self.neighbors, { type: 'status', size: `${self.values.size} values` }),
  }));

const cutN2 = (to: number): Fault => ({
  kind: 'partition',
  shape: 'one',
  from: 0.9,
  to,
  cuts: { n2: ['n1'], n1: ['n2'] },
});

it('the excerpt shows the path of a value, and then both directions after the fault', async () => {
  const lines = await getExcerpt(withStatus(flood(...plain)), [cutN2(1.5)]);
  expect(lines?.slice(0, 3)).toEqual([
    '  1.000 c→n0 broadcast {"message":6} ⇒ broadcast_ok',
    '  1.100 n0→n1 push {"value":6}',
    '  1.100 n1→n2 push {"value":6} (not delivered)',
  ]);
  expect(lines).toContain('  1.630 n1→n2 status {"size":"2 values"}');
  expect(lines).toContain('  1.630 n2→n1 status {"size":"1 values"}');
});

it('the excerpt shows the messages after the fault for an encoded value', async () => {
  const fault = { ...cutN2(1.5), cuts: { n1: ['n0'] } };
  const lines = await getExcerpt(withStatus(flood(...base64)), [fault]);
  expect(lines).toContain('  1.630 n0→n1 status {"size":"2 values"}');
});

it('the excerpt shows what a restarted node exchanged with a node that has the value', async () => {
  const kill: Fault = { kind: 'kill', nodes: ['n2'], from: 0.5, to: 0.9 };
  const lines = await getExcerpt(withStatus(flood(...plain)), [kill]);
  const restart = lines!.indexOf('        (n2 restarted)');
  expect(lines?.slice(0, restart)).toContain('  0.200 n1→n2 push {"value":5}');
  expect(lines?.slice(restart).join()).toMatch(/n2→n1 status/);
});

it('the excerpt of nodes that did not converge shows a link that still works', async () => {
  const direct: WireFormat = (self) => ({
    broadcast: ({ message }) => self.send(self.peers, { type: 'push', value: message }),
    push: ({ value }) => self.store(value),
  });
  const fault = { ...cutN2(99), cuts: { n0: ['n2'], n2: ['n0'] } };
  const lines = await getExcerpt(withStatus(direct), [fault], { noHeal: true, topology: 'total' });
  expect(lines).toContain('  1.000 n0→n2 push {"value":6} (not delivered)');
  expect(lines?.join()).toContain('n1→n2 status {"size":"2 values"}');
});
