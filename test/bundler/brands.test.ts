import { expect, test } from '@jest/globals';
import { isRpcError, RpcError as LibraryRpcError } from 'maelstate';
import { RpcError } from '../../src/node/api/rpc-error.ts';
import { brandClass } from '../../src/node/wire/brand-class.ts';

function createCopy() {
  class Copy extends Error {}
  brandClass(Copy, 'test.copy');
  return Copy;
}

test('a branded class recognizes the instances of its copies, and nothing else', () => {
  const [First, Second] = [createCopy(), createCopy()];
  const values = [new First(), new Second(), new Error('other'), {}, null, 'text'];
  expect(values.map((value) => (value as object) instanceof First)).toEqual([
    true,
    true,
    false,
    false,
    false,
    false,
  ]);
});

test('a subclass of RpcError recognizes only its own instances', () => {
  class Declined extends LibraryRpcError {}
  expect(new Declined(1000, 'declined')).toBeInstanceOf(Declined);
  expect(new Declined(1000, 'declined')).toBeInstanceOf(RpcError);
  expect(isRpcError(new RpcError('timeout', 'late'), 'timeout')).toBe(true);
  expect(new LibraryRpcError('timeout', 'late')).not.toBeInstanceOf(Declined);
});
