import { expect, it } from '@jest/globals';
import { simulate } from 'maelstate/testing';
import node from '../../../machines/simple-gossip/simple-gossip.ts';

it.each([7, 'seven', { id: 7 }])(
  'a node is killed once its value %j is replicated',
  async (value) => {
    const { messages } = await simulate({
      node,
      workload: 'broadcast',
      nodeCount: 2,
      timeLimit: 3,
      killWhen: 'replicated',
      operations: [{ time: 0, worker: 0, f: 'broadcast', value }],
      schedule: [{ kind: 'kill', nodes: ['n0'], from: 1, to: 2 }],
    });
    const inits = messages.filter(({ body }) => body.type === 'init');
    expect(inits.map(({ dest }) => dest)).toEqual(['n0', 'n1', 'n0']);
  },
);
