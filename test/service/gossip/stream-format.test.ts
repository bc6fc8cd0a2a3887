import { expect, test } from '@jest/globals';
import { ExactNumber } from '../../../src/node/wire/json/exact-json.ts';
import {
  createPartDecoder,
  encodeParts,
  STREAM_FORMAT,
} from '../../../src/service/gossip/stream/format.ts';

const exact = new ExactNumber('12345678901234567891');

test("a checkpoint's parts keep every number and string, wherever they are cut", () => {
  const plain = [0.1 + 0.2, 1e21, 2 ** 53, 5e-324, 'é\n😀', '\uE000', '12345678901234567891'];
  const items = [plain, [exact, ...plain], { key: JSON.stringify(exact), value: exact }];
  for (let maxBytes = 1; maxBytes < 40; maxBytes++) {
    const decode = createPartDecoder(STREAM_FORMAT);
    expect([...encodeParts(items, maxBytes)].flatMap(decode)).toEqual(items);
  }
});

test('a part in format 1 keeps the digits of a long number', () => {
  expect(createPartDecoder(1)(Buffer.from(`[${exact.text}]\n`))).toEqual([[exact]]);
});
