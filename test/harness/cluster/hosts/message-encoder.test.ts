import { expect, it } from '@jest/globals';
import { MessageEncoder } from '../../../../src/harness/cluster/hosts/message-encoder.ts';

const body = '{"id": 7, "recent": {"2": "}", "1": 1.50}}';

it.each([
  `{"src":"n0","dest":"n1","body":${body}}`,
  `{"id": 7, "src": "n0", "dest": "n1", "body": ${body}}\r`,
  ` { "body": ${body} , "dest": "n1", "src": "n0", "id": 7 }`,
])('MessageEncoder gives each send of %s one ID, and keeps the text of its body', (line) => {
  const encoder = new MessageEncoder();
  for (const id of [0, 1]) {
    const message = JSON.parse(line);
    encoder.recordLine(message, line);
    const expected = `{"id":${id},"src":"n0","dest":"n1","body":${body}}\n`;
    expect([encoder.encode(message), encoder.encode(message)]).toEqual([expected, expected]);
  }
});
