import { expect, it } from '@jest/globals';
import type { StepperMessage } from '../../../src/harness/stepper/message-router.ts';
import { formatQueueLabel, placeMessages } from '../../../src/web/play/place-messages.ts';
import { placeCaptions } from '../../../src/web/shared/ring/captions.ts';
import { layOutRing } from '../../../src/web/shared/ring/layout.ts';
import { SpaceAllocator } from '../../../src/web/shared/ring/space-allocator.ts';

const ids = Array.from({ length: 25 }, (_, index) => `n${index}`);
const rows = ids.flatMap((id, index) => [
  ...(index % 5 < 4 ? [`${id} n${index + 1}`] : []),
  ...(index < 20 ? [`${id} n${index + 5}`] : []),
]);

it.each([
  ['in a ring with one sender', [], ids.slice(0, 1)],
  ['in a grid where every node sends to every other node', rows, ids],
])('messages do not cover any of 25 nodes %s', (_, links, senders) => {
  const size = { width: 1011, height: 610 };
  const layout = layOutRing(size, ids, { links });
  const freeSpace = new SpaceAllocator(size);
  placeCaptions(
    ids.map((id) => ({ id, isRunning: true })),
    layout,
    freeSpace,
  );
  const waiting = senders.flatMap((src) =>
    ids.filter((id) => id !== src).map((dest) => ({ src, dest }) as StepperMessage),
  );
  const placed = placeMessages(waiting, () => false, layout, freeSpace);
  expect(placed).toHaveLength(waiting.length);
  const gaps = placed.map(({ at }) =>
    Math.min(
      ...[...layout.nodes.values()].map((n) => Math.hypot(n.x - at.x, n.y - at.y) - layout.radius),
    ),
  );
  expect(Math.min(...gaps)).toBeGreaterThan(0.6 * layout.unit);
});

it('the label of a queue says that the other items are messages', () => {
  expect([1, 2, 3].map((count) => formatQueueLabel('update 7', count))).toEqual([
    'update 7',
    'update 7 (+1 message)',
    'update 7 (+2 messages)',
  ]);
});
