import { describe, expect, it } from '@jest/globals';
import { TestChecker } from '../../../../src/harness/checkers/test-checker.ts';
import { createNodeMessageValidator } from '../../../../src/harness/cluster/network/message-validator.ts';
import type { NetworkMessage } from '../../../../src/harness/cluster/network/network.ts';
import { CallRecorder } from '../../../../src/harness/report/recording/call-recorder.ts';
import { PendingRequestTracker } from '../../../../src/harness/runner/monitors/pending-request-tracker.ts';
import { findWorkload } from '../../../../src/harness/workloads/find-workload.ts';
import { parseExact } from '../../../../src/node/wire/json/exact-json.ts';

// These two integers round to the same double.
const FIRST_ID = '4611686018427387905';
const SECOND_ID = '4611686018427387906';

const parseMessage = (src: string, dest: string, body: string) =>
  parseExact(`{"id":0,"src":"${src}","dest":"${dest}","body":${body}}`) as NetworkMessage;
const request = (id: string) =>
  parseMessage('n0', 'lin-kv', `{"type":"read","key":1,"msg_id":${id}}`);
const reply = (id: string) =>
  parseMessage('lin-kv', 'n0', `{"type":"read_ok","in_reply_to":${id}}`);

describe('64-bit integers in messages', () => {
  it('accepts a 64-bit id in the envelope', () => {
    const message = parseExact(`{"id":${FIRST_ID},"src":"n0","dest":"c1","body":{"type":"a"}}`);
    expect(createNodeMessageValidator(() => true)('n0', message)).toBe(message);
  });

  it('matches a reply to the request with exactly the same msg_id during a run', () => {
    const tracker = new PendingRequestTracker(['n0'], 5e9);
    const first = tracker.sent(request(FIRST_ID), 0);
    const second = tracker.sent(request(SECOND_ID), 1);
    tracker.received(reply(SECOND_ID), 2);
    expect([first?.replyArrivedAt, second?.replyArrivedAt]).toEqual([undefined, 2]);
  });

  it('matches a reply to the request with exactly the same msg_id in the report', () => {
    const recorder = new CallRecorder();
    for (const [time, message] of [
      request(FIRST_ID),
      request(SECOND_ID),
      reply(SECOND_ID),
    ].entries()) {
      recorder.record({ type: 'send', time, ...message });
    }
    expect(recorder.calls).toMatchObject([{ request: request(SECOND_ID).body, servedAt: 2 }]);
    expect(recorder.duplicateMsgIds).toEqual([]);
  });

  it('reports a counter that wrapped around to 2^64 - 1 as a wrong sum', () => {
    const checker = new TestChecker(findWorkload('pn-counter').createChecker({}));
    const add = { process: 0, time: 0, f: 'add', value: -1 };
    const read = { process: 0, time: 0, f: 'read', value: null, 'final?': true as const };
    checker.add({ ...add, index: 0, type: 'invoke' });
    checker.add({ ...add, index: 1, type: 'ok' });
    checker.add({ ...read, index: 2, type: 'invoke' });
    checker.add({ ...read, index: 3, type: 'ok', value: parseExact('18446744073709551615') });
    expect(checker.conclude()).toMatchObject({
      'valid?': false,
      findings: [{ type: 'wrong sum' }],
    });
  });
});
