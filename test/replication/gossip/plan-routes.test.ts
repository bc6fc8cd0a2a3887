import { expect, it } from '@jest/globals';
import {
  createPeer,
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
