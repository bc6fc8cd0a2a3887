import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals';
import { precedes } from '../../../src/replication/gossip/protocol/node-order.ts';
import {
  generateNodeId,
  OpenMembership,
  Roster,
} from '../../../src/service/gossip/open-membership.ts';
import type { NodeReport } from '../../../src/service/nats/node-report.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Creates the membership of the process `b`, with a stand-in for its connection. */
function createMembership() {
  const sent: object[] = [];
  const logs: string[] = [];
  let receive!: (message: unknown) => void;
  const wire = {
    cluster: 'test',
    isOpen: true,
    listen: (_: string, onMessage: typeof receive) => (receive = onMessage),
    publish: (_: string, text: string) => sent.push(JSON.parse(text)),
  };
  const log = (text: string) => void logs.push(text);
  const membership = new OpenMembership(
    wire as never,
    Object.assign(new Roster(log), { id: 'b' }),
    {
      kind: 'map',
      log,
      onChange() {},
    },
  );
  const hear = (node: string, fields = {}) =>
    receive({ node, kind: 'map', hasLeft: false, ...fields });
  return { membership, wire, sent, logs, hear, receive };
}

const createReport = (node: string, fields = {}) =>
  ({ node, kind: 'map', state: 'serving', gossip: { isOpen: true }, ...fields }) as NodeReport;

describe('open membership', () => {
  it('responds once to an unknown process, and removes it when it leaves', () => {
    const { membership, sent, hear } = createMembership();
    membership.announce();
    hear('a');
    hear('a');
    expect([membership.nodeIds, sent.length]).toEqual([['a', 'b'], 2]);
    hear('a', { hasLeft: true });
    membership.leave();
    expect(membership.nodeIds).toEqual(['b']);
    expect(sent.at(-1)).toEqual({ node: 'b', kind: 'map', hasLeft: true });
  });

  it('forgets a silent member, but not for the time of an outage', () => {
    const { membership, wire, hear } = createMembership();
    membership.announce();
    hear('a');
    jest.advanceTimersByTime(20_000);
    wire.isOpen = false;
    jest.advanceTimersByTime(600_000);
    wire.isOpen = true;
    expect(membership.nodeIds).toEqual(['a', 'b']);
    jest.advanceTimersByTime(5000);
    expect(membership.nodeIds).toEqual(['b']);
  });

  it("doesn't list a process that left after it sent its report", () => {
    const { membership, hear } = createMembership();
    hear('a', { hasLeft: true });
    membership.addReported([createReport('a'), createReport('c')]);
    expect(membership.nodeIds).toEqual(['b', 'c']);
  });

  it.each([
    ['another service', { kind: 'likes' }, 'runs the service "likes"'],
    ['a fixed list', { gossip: {} }, 'fixed list'],
  ])('refuses to join a cluster that has only %s', (_, fields, text) => {
    const other = createReport('a', fields);
    expect(() => createMembership().membership.addReported([other])).toThrow(text);
    const { membership } = createMembership();
    membership.addReported([other, createReport('c')]);
    expect(membership.nodeIds).toEqual(['b', 'c']);
  });

  it('ignores malformed announcements, and warns once about another service', () => {
    const { membership, logs, hear, receive } = createMembership();
    membership.announce();
    for (const message of [null, 7, {}, { node: 7 }]) receive(message);
    hear('a.*');
    for (const node of ['c', 'd']) hear(node, { kind: 'likes' });
    expect([membership.nodeIds, logs]).toEqual([['b'], [expect.stringMatching(/^Ignoring c/)]]);
  });

  it('gives an older process an ID that precedes those of newer ones', () => {
    const ids = [0, 35, 36, 1.8e12, 36 ** 8 - 1, 36 ** 8].map((time) => {
      jest.setSystemTime(time);
      return generateNodeId();
    });
    expect(ids.slice(1).filter((id, index) => !precedes(ids[index]!, id))).toEqual([]);
  });
});
