import { expect, it } from '@jest/globals';
import { view } from 'maelstate/gossip';
import gSet from '../../../machines/g-set/g-set.ts';
import { serializeState } from '../../../src/harness/cluster/simulated-node/serialize-state.ts';
import { GossipCluster } from '../../support/gossip/cluster.ts';

/** The cluster's clocks and sequence numbers start here. */
const START = 1.8e12;

function abstract(state: unknown, now: number): string {
  const age = (time: number, oldest: number) => Math.min(now - time, oldest);
  const normalize = { age, sent() {}, received() {} };
  return serializeState(state, (name, value, owner) => view.counts!(name, value, owner, normalize));
}

it.each([false, true])(
  'the state abstraction leaves no timestamp or sequence number (service: %s)',
  (isService) => {
    const cluster = new GossipCluster(gSet, { nodeCount: 2, hasDisks: true, isService });
    let count = 0;
    cluster.getDelays = () => (++count % 5 === 0 ? [] : [10]);
    cluster.start(0);
    cluster.start(1);
    for (let step = 0; step < 40; step++) {
      cluster.ask(step % 2, { type: 'add', element: `${step}` });
      cluster.run(step * 7);
      for (const { actor } of cluster.hosts) {
        const { context, children } = actor!.getSnapshot();
        const links = Object.values<any>(children).map((link) => link.getSnapshot().context);
        // An origin contains its process's start time, which never changes.
        const state = [{ ...context, incarnation: 0 }, links];
        const text = abstract(state, START + cluster.time).replaceAll(/n\d:\d+:\d+/g, '');
        expect(text.match(/.{30}1800000\d{6}/g)).toBeNull();
      }
    }
  },
);

it("the state abstraction keeps an entry's properties that have the names of a message's", () => {
  expect(abstract({ seq: 1, ack: 1 }, START)).not.toBe(abstract({ seq: 2, ack: 1 }, START));
});
