import { expect, test } from '@jest/globals';
import { errorBody } from '../../../src/node/wire/error-codes.ts';
import { ShardRouter } from '../../../src/actors/postgres/shards/shard-router.ts';

const unavailable = errorBody('temporarily-unavailable', 'No owner');

test.each([
  [errorBody('timeout', 'No response'), 0],
  [errorBody('crash', 'Unknown outcome'), 0],
  [{ type: 'resend_ok', events: 1 }, 0],
  [{ type: 'resend_ok', events: 0 }, 11],
  [unavailable, 11],
])('if one shard is unavailable and another responds %j, the error is %i', async (other, code) => {
  const router = new ShardRouter(
    [unavailable, other].map((response) => ({
      handle: async () => response,
      isLocal: false,
      isAvailable: true,
    })),
  );
  expect(await router.handle('c1', { type: 'resend' })).toMatchObject({ type: 'error', code });
});
