import { expect, test } from '@jest/globals';
import { sendEvents } from '../../../src/actors/http/event-stream.ts';

async function* listEvents() {
  yield [{ id: 1, data: {} }];
}

test('an event stream forbids caching and compression', async () => {
  const { headers } = await sendEvents(listEvents());
  expect(headers.get('cache-control')).toBe('no-store, no-transform');
});
