import { expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { EvictedKeyError } from '../../../src/actors/requests/errors.ts';
import { KeyDeduplicator } from '../../../src/actors/postgres/owner/state/key-deduplicator.ts';

/** Runs a command that fails unless it is given its key, which the database has. */
function runWithStoredKey(error: RpcError) {
  const keys = new KeyDeduplicator(async () => new Map([['key', 'digest']]));
  return keys.run('key', async () => keys.found.get('key') ?? Promise.reject(error));
}

test('a retry that looks too old gets its stored result', async () => {
  expect(await runWithStoredKey(new EvictedKeyError('timeout', 'Too old'))).toBe('digest');
});

test('a command whose commit timed out keeps its unknown outcome', async () => {
  await expect(runWithStoredKey(new RpcError('timeout', 'No commit'))).rejects.toThrow('No commit');
});
