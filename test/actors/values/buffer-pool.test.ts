import { expect, test } from '@jest/globals';
import { pack, unpack } from '../../../src/actors/values/serialization.ts';
import { copyData } from '../../../src/actors/values/copies/copy-data.ts';

test.each([Uint8Array, DataView])(
  'a %p of the buffer pool is stored with only its own bytes',
  (View) => {
    const createView = () => {
      const { buffer, byteOffset, length } = Buffer.from('abc');
      return Reflect.construct(View, [buffer, byteOffset, length]) as ArrayBufferView;
    };
    const text = pack(createView());
    expect(Buffer.from(unpack(text).buffer).toString()).toBe('abc');
    expect(pack(createView())).toBe(text); // A retry has the same digest.
    expect(copyData(createView()).buffer.byteLength).toBe(3);
  },
);

test('views of any other buffer keep that buffer, even if it has the size of the pool', () => {
  const bytes = new Uint8Array(Buffer.poolSize);
  const [first, second] = unpack(pack([bytes.subarray(4, 8), bytes.subarray(6, 9)]));
  expect(first.buffer).toBe(second.buffer);
  expect([first.byteOffset, bytes.length]).toEqual([4, Buffer.poolSize]);
});

test('a copy of a pooled Buffer is a Buffer that shares no bytes with the pool', () => {
  const copy = copyData(Buffer.from('abc'));
  expect([copy.toString(), copy.buffer.byteLength]).toEqual(['abc', 3]);
});
