import { expect, test } from '@jest/globals';
import { toHttpResponse } from '../../../src/service/http/responses.ts';

test('a response that is longer than the longest string becomes an indefinite error', async () => {
  const texts = Array(600).fill('x'.repeat(1024 * 1024));
  const response = toHttpResponse({ type: 'read_ok', texts }, true);
  expect([response.status, await response.json()]).toMatchObject([500, { code: 13 }]);
});
