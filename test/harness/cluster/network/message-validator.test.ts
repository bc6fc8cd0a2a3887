import { expect, it } from '@jest/globals';
import { createNodeMessageValidator } from '../../../../src/harness/cluster/network/message-validator.ts';

it.each([{}, { src: null }, { src: '' }])(
  'a message with %j gets advice about init',
  (envelope) => {
    const validate = createNodeMessageValidator((id) => id === 'seq-kv');
    const finding = validate('n0', { ...envelope, dest: 'seq-kv', body: { type: 'read' } });
    expect(JSON.stringify(finding)).toContain('must not send messages before it gets init');
  },
);
