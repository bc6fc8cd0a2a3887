import { describe, expect, it } from '@jest/globals';
import { getExplanationLines } from '../../../src/harness/cluster/network/protocol-warnings.ts';
import { createReplyValidator } from '../../../src/harness/cluster/network/reply-validator.ts';
import { builtInWorkloads } from '../../../src/harness/workloads/built-in.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { parseExact } from '../../../src/node/wire/json/exact-json.ts';
import type { Body } from '../../../src/node/wire/message.ts';

/**
 * Validates a reply from node n0 to client c1. Returns the problem and advice, or `undefined` if
 * the reply is valid.
 */
function check(workload: string, type: string, reply: string) {
  const checkReply = createReplyValidator(findWorkload(workload).replies);
  const body = { ...(parseExact(reply) as Body), in_reply_to: 7 };
  const violation = checkReply({ src: 'c1', dest: 'n0', body: { type, msg_id: 7 } }, body);
  return violation && { problem: violation.problem, advice: getExplanationLines(violation).join() };
}

type Case = [workload: string, request: string, reply: string, expectedAndFound: string];

const malformed: Case[] = [
  [
    'actors',
    'send',
    '{"type":"send_ok"}',
    'the value must have required properties taken, found {',
  ],
  [
    'echo',
    'echo',
    '{"type":"echo_ok"}',
    'the value must have required properties echo, found {"type":',
  ],
  ['broadcast', 'topology', '{"type":"topology_ok","x":1}', '/x is not allowed, found 1'],
  ['broadcast', 'read', '{"type":"read_ok","messages":1}', '/messages must be array, found 1'],
  ['unique-ids', 'generate', '{"type":"generated","id":1}', '/type must be "generate_ok", found'],
  [
    'unique-ids',
    'generate',
    '{"type":"generate_ok"}',
    'the value must have required properties id',
  ],
  ['g-set', 'add', '{"type":"add_ok","element":3}', '/element is not allowed, found 3'],
  ['g-set', 'read', '{"type":"read_ok","value":{"a":1}}', '/value must be array, found {"a":1}'],
  ['g-counter', 'read', '{"type":"read_ok","value":"3"}', '/value must be integer, found "3"'],
  ['pn-counter', 'read', '{"type":"read_ok","value":1.0}', '/value must be integer, found 1.0'],
  [
    'kafka',
    'send',
    '{"type":"send_ok","offset":9007199254740993}',
    '/offset must be within ±2^53, found 9007199254740993',
  ],
  ['g-set', 'add', '{"type":"add_ok","msg_id":1.0}', '/msg_id must be integer, found 1.0'],
  ['g-set', 'add', '{"type":"add_ok","msg_id":9007199254740993,"x":1}', '/x is not allowed'],
  ['g-counter', 'read', '{"type":"read_ok","value":null}', '/value must be integer, found null'],
  [
    'lin-kv',
    'read',
    '{"type":"read_ok"}',
    'the value must have required properties value, found {',
  ],
  ['lin-kv', 'cas', '{"type":"write_ok"}', '/type must be "cas_ok", found "write_ok"'],
  ['lin-kv', 'write', '{"type":"write_ok","key":1}', '/key is not allowed, found 1'],
  ['kafka', 'send', '{"type":"send_ok","offset":"1"}', '/offset must be integer, found "1"'],
  ['kafka', 'poll', '{"type":"poll_ok","msgs":null}', '/msgs must be object, found null'],
  [
    'kafka',
    'poll',
    '{"type":"poll_ok","msgs":{"k":[["1",2]]}}',
    '/msgs/k/0/0 must be integer, found "1"',
  ],
  [
    'kafka',
    'poll',
    '{"type":"poll_ok","msgs":{"k":[[1]]}}',
    '/msgs/k/0 must not have fewer than 2 items, found [1]',
  ],
  ['kafka', 'commit_offsets', '{"type":"commit_offsets_ok","x":1}', '/x is not allowed'],
  [
    'kafka',
    'list_committed_offsets',
    '{"type":"list_committed_offsets_ok","offsets":{"k":null}}',
    '/offsets/k must be integer, found null',
  ],
  [
    'txn-list-append',
    'txn',
    '{"type":"txn_ok","txn":[["r",1,5]]}',
    '/txn/0/2 must be array, found 5',
  ],
  [
    'txn-list-append',
    'txn',
    '{"type":"txn_ok","txn":[["r",1,[1]],["r",2,{"a":1}]]}',
    '/txn/1/2 must be array, found {"a":1}',
  ],
  [
    'txn-list-append',
    'txn',
    '{"type":"txn_ok","txn":[["w",1,2]]}',
    '/txn/0/0 must be "append" or "r", found "w"',
  ],
  [
    'txn-rw-register',
    'txn',
    '{"type":"txn_ok","txn":[["r",1]]}',
    '/txn/0 must not have fewer than 3 items, found ["r",1]',
  ],
];

describe('malformed replies', () => {
  it.each(malformed)('%s: rejects the %s reply %s', (workload, type, reply, text) => {
    const { problem = '', advice = '' } = check(workload, type, reply) ?? {};
    expect(problem).toContain(
      `replied to {"type":"${type}","msg_id":7} from c1 with an invalid body`,
    );
    expect(problem).toContain(text);
    expect(advice).toContain(`Expected {"type": "`);
  });

  it.each([
    ['g-set', 'read', '{"type": "read_ok", "in_reply_to": integer, "value": [any JSON, …]}'],
    [
      'kafka',
      'poll',
      '{"type": "poll_ok", "in_reply_to": integer, "msgs": {string: [[integer, any JSON], …], …}}',
    ],
    [
      'txn-rw-register',
      'txn',
      '{"type": "txn_ok", "in_reply_to": integer, "txn": [["w", any JSON, any JSON] or ["r", any JSON, any JSON], …]}',
    ],
  ])('%s: the advice shows the complete schema of a %s reply', (workload, type, expected) => {
    expect(check(workload, type, '{"type":"nothing"}')?.advice).toBe(`Expected ${expected}`);
  });

  it('are tested for every built-in workload', () => {
    const covered = new Set(malformed.map(([workload]) => workload));
    expect([...covered].toSorted()).toEqual(builtInWorkloads.map(({ name }) => name).toSorted());
  });
});

describe('replies that Maelstrom accepts', () => {
  it.each([
    ['broadcast', 'read', '{"type":"read_ok","messages":null}'],
    ['g-set', 'read', '{"type":"read_ok","value":null,"msg_id":3}'],
    ['unique-ids', 'generate', '{"type":"generate_ok","id":[1,{"a":null}]}'],
    ['lin-kv', 'read', '{"type":"read_ok","value":null}'],
    ['kafka', 'poll', '{"type":"poll_ok","msgs":{"k":null,"l":[],"m":[[0,1]]}}'],
    ['txn-list-append', 'txn', '{"type":"txn_ok","txn":null}'],
    ['txn-list-append', 'txn', '{"type":"txn_ok","txn":[["r",1,null],["r",2,[]],["append",1,1]]}'],
    ['txn-rw-register', 'txn', '{"type":"txn_ok","txn":[["r",1,null],["w",1,1],["r",1,1]]}'],
    ['txn-rw-register', 'txn', '{"type":"txn_ok","txn":[["r","a",[1,2]],["w",1,"x"]]}'],
    ['txn-list-append', 'txn', '{"type":"txn_ok","txn":[["r",1,["a",null]]]}'],
    ['kafka', 'poll', '{"type":"poll_ok","msgs":{"k":[[1,"a"]]}}'],
    ['txn-rw-register', 'txn', '{"type":"error","code":30,"text":"no","why":{"a":1}}'],
    ['lin-kv', 'cas', '{"type":"error","code":22}'],
    ['lin-kv', 'cas', '{"type":"error","code":9223372036854775807}'],
    ['echo', 'init', '{"type":"init_ok","msg_id":-9223372036854775808}'],
    ['echo', 'echo', '{"type":"echo_ok","echo":1,"msg_id":18446744073709551615}'],
    ['pn-counter', 'read', '{"type":"read_ok","value":18446744073709551611}'],
    [
      'kafka',
      'list_committed_offsets',
      '{"type":"list_committed_offsets_ok","offsets":{"k":18446744073709551615}}',
    ],
  ])('%s: accepts the %s reply %s', (workload, type, reply) => {
    expect(check(workload, type, reply)).toBeUndefined();
  });
});

it.each(['{"type":"error"}', '{"type":"error","code":"x"}', '{"type":"error","code":null}'])(
  'the reply %s is rejected because it has no integer error code',
  (reply) =>
    expect(check('broadcast', 'read', reply)?.problem).toContain(
      'an error that has no integer code',
    ),
);
