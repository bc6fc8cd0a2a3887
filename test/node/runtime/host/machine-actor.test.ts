import { expect, it } from '@jest/globals';
import { createEmittedEventCheck } from '../../../../src/node/runtime/host/machine-actor.ts';

it('createEmittedEventCheck warns once for each unknown emitted event type', () => {
  const logged: string[] = [];
  const checkEvent = createEmittedEventCheck((text) => logged.push(text));
  for (const type of ['send', 'sned', 'sned', 'disk.append']) checkEvent({ type });
  expect(logged).toEqual([
    expect.stringMatching(/unknown type "sned", which is ignored.*emit an event of type "send"/),
  ]);
});
