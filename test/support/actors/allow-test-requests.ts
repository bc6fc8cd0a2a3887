import { afterAll, beforeAll } from '@jest/globals';

/** Makes the services of a test file accept `audit` and `hasJournal`, as they do under the harness. */
export function allowTestRequests(): void {
  beforeAll(() => void (process.env['MAELSTATE_TEST'] = '1'));
  afterAll(() => void delete process.env['MAELSTATE_TEST']);
}
