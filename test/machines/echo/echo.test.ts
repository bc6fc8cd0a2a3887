import assert from 'node:assert/strict';
import { it } from '@jest/globals';
import { simulate, startNode } from 'maelstate/testing';
import node from '../../../machines/echo/echo.ts';

it('replies with the value from the request', async () => {
  const reply = await startNode(node).ask({ type: 'echo', echo: 'hello' });
  assert.equal(reply.echo, 'hello');
});

it('echoes every request when nodes are paused', async () => {
  const { valid, summary, history } = await simulate({
    node,
    workload: 'echo',
    nodeCount: 3,
    nemesis: ['pause'],
    seed: 1,
  });
  assert.equal(valid, true, summary);
  assert.ok(history.length > 100, 'expected more than 100 history events');
});

it('passes the first Gossip Glomers challenge', async () => {
  const { valid, summary, figures } = await simulate({ node, challenge: '1' });
  assert.equal(valid, true, summary);
  assert.equal(figures.messagesPerOperation, 0);
});
