import { expect, it } from '@jest/globals';
import fc from '../../support/fast-check.ts';
import {
  createPeer,
  keepsRoutes,
  type Peer,
  planRoutes,
} from '../../../src/replication/gossip/routing/plan-routes.ts';

const lost = (id: string): Peer => ({ ...createPeer(id), status: 'lost' });
const responding = (id: string, ...unreached: string[]): Peer => {
  return { ...createPeer(id), status: 'responding', unreached };
};

it.each<[string, Peer[], { hub?: string; links: string; unreached?: string }]>([
  ['starts with the first node', [], { hub: 'n0', links: 'n0' }],
  ['tries the second node next', [lost('n0')], { hub: 'n1', links: 'n0 n1' }],
  [
    'leaves the nodes that the primary hub misses to find their own routes',
    [responding('n0', 'n10')],
    { hub: 'n0', links: 'n0', unreached: 'n10' },
  ],
  [
    'links to a node that its hub misses if that node has sent suspect',
    [responding('n0', 'n2', 'n10'), { ...responding('n10'), hasSuspected: true }],
    { hub: 'n0', links: 'n0 n10', unreached: 'n2' },
  ],
  [
    'drops that link once its hub reaches the node',
    [responding('n0'), { ...responding('n10'), hasSuspected: true }],
    { hub: 'n0', links: 'n0' },
  ],
  [
    'needs no more links if its hub reaches the primary hub',
    [lost('n0'), responding('n2', 'n3', 'n10')],
    { hub: 'n2', links: 'n0 n2', unreached: 'n10' },
  ],
  [
    'links to the nodes that a cut-off hub misses',
    [lost('n0'), responding('n1', 'n0', 'n2', 'n10'), responding('n10')],
    { hub: 'n1', links: 'n0 n1 n10 n2', unreached: 'n0 n2' },
  ],
  [
    'links to all nodes if only later nodes respond',
    [lost('n0'), responding('n10')],
    { links: 'n0 n10 n1 n2', unreached: 'n0' },
  ],
  [
    'returns to the primary hub, and keeps only the links that peers want',
    [responding('n0'), responding('n1'), { ...responding('n10'), peerWantsLink: true }],
    { hub: 'n0', links: 'n0 n10' },
  ],
])('the routing rule: n3 %s', (_, peers, expected) => {
  const routes = planRoutes('n3', ['n10', 'n3', 'n2', 'n1', 'n0'], peers);
  expect({
    hub: routes.hub,
    links: routes.peers.map(({ id }) => id).join(' '),
    unreached: routes.unreached.join(' '),
  }).toEqual({ unreached: '', ...expected });
});

it('a change that keepsRoutes accepts leaves the result of the routing rule as it is', () => {
  const ids = ['n0', 'n1', 'n2', 'n3', 'n4'];
  const anyId = fc.constantFrom(...ids);
  const anyPeer = fc.record({
    id: anyId,
    status: fc.constantFrom('untested', 'responding', 'lost'),
    peerWantsLink: fc.boolean(),
    hasSuspected: fc.constantFrom(undefined, undefined, true),
    unreached: fc.subarray(ids),
  });
  const anyPeers = fc.uniqueArray(anyPeer, { selector: ({ id }) => id });
  let accepted = 0;
  const property = fc.property(anyId, anyPeers, anyPeer, (nodeId, peers, change) => {
    const others = peers.filter(({ id }) => id !== nodeId);
    const initial = others.map((peer) => ({ ...createPeer(peer.id), ...peer }) as Peer);
    const routes = planRoutes(nodeId, ids, initial);
    const before = routes.peers.find(({ id }) => id === change.id);
    const after = { ...(before ?? createPeer(change.id)), ...change } as Peer;
    if (after.status === 'untested' && before) after.status = before.status; // It is never reset.
    if (after.id === nodeId || !keepsRoutes(nodeId, routes, before, after)) return;
    accepted++;
    const changed = [...new Map([...routes.peers, after].map((peer) => [peer.id, peer])).values()];
    expect(planRoutes(nodeId, ids, changed)).toEqual({ ...routes, peers: changed });
  });
  fc.assert(property, { numRuns: 10_000 });
  expect(accepted).toBeGreaterThan(300);
});
