import { expect, it } from '@jest/globals';
import { seeded } from 'maelstate';
import { createActor } from 'xstate';
import gSet from '../../../machines/g-set/g-set.ts';
import { setMessageLimit } from '../../../src/node/wire/message-limit.ts';

/** Adds an element, and returns the reply's error code and the number of elements. */
function add(element: string, nodeIds: string[], limit?: number) {
  const fields = { nodeId: 'n0', nodeIds, incarnation: 1, random: seeded(1), now: () => 0 };
  const input = setMessageLimit(fields, limit);
  const actor = createActor(gSet.create({ staleness: 600 }).machine, { input });
  const replies: any[] = [];
  actor.on('send', ({ body }: any) => replies.push(body));
  actor.start();
  for (const body of [{ type: 'add', element }, { type: 'read' }])
    actor.send({ type: body.type, src: 'c1', dest: 'n0', body: { ...body, msg_id: 1 } });
  actor.stop();
  expect({ ...input }).toEqual(fields);
  return [replies[0].code, JSON.parse(JSON.stringify(replies[1].value)).length];
}

it.each([
  ['x', 99_000, [undefined, 1]],
  ['x', 101_000, [14, 0]],
  ['€', 34_000, [14, 0]],
  ['\n', 51_000, [14, 0]],
])('a node with peers measures %j times %d in bytes of JSON', (character, count, expected) => {
  expect(add(character.repeat(count), ['n0', 'n1'], 200_000)).toEqual(expected);
});

it('a single node, and a node without a message limit, accept any size', () => {
  const element = 'x'.repeat(300_000);
  expect(add(element, ['n0'], 200_000)).toEqual([undefined, 1]);
  expect(add(element, ['n0', 'n1'])).toEqual([undefined, 1]);
});
