import { expect, it } from '@jest/globals';
import { parseInspectionRecord } from '../../../src/harness/viewer/record-receiver.ts';

const repeat = (value: unknown) =>
  Object.fromEntries(Array.from({ length: 30 }, (_, index) => [index, value]));

it("a record from Stately's inspector keeps its state and event type despite large data", () => {
  const data = repeat(repeat(1));
  const text = JSON.stringify({
    type: '@xstate.snapshot',
    sessionId: 'x:0',
    event: { data, type: 'go' },
    snapshot: { context: data, status: 'active', value: { a: 'b' } },
  });
  expect(parseInspectionRecord(text, 'app')).toMatchObject({
    event: { type: 'go' },
    snapshot: { status: 'active', value: { a: 'b' } },
  });
});
