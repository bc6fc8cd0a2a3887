import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import echo from '../../../../machines/echo/echo.ts';
import ackedBroadcast from '../../../../machines/how-to/acked-broadcast.ts';
import {
  ErrorCounter,
  MAX_ERROR_GROUPS,
  MAX_OPEN_REQUESTS,
} from '../../../../src/harness/runner/monitors/error-counter.ts';
import { simulate } from '../../../../src/testing.ts';
import { runs } from '../../../support/runs.ts';

type Call = [src: string, dest: string, type: unknown, reply?: object | undefined];

const error = (code: unknown, text?: unknown) => ({ type: 'error', code, text });

/** Sends all requests at time 0, and then the replies in reverse order. Each link has its own IDs. */
function count(calls: Call[], counter = new ErrorCounter('broadcast', 0), seconds = 2) {
  const send = (src: string, dest: string, body: object) =>
    counter.sent({ id: 0, src, dest, body: body as never }, 0);
  const lastIds: Record<string, number> = {};
  const replies = calls.map(([src, dest, type, reply]) => {
    const id = (lastIds[src + dest] = (lastIds[src + dest] ?? -1) + 1);
    send(src, dest, { type, msg_id: id });
    return () => reply && send(dest, src, { ...reply, in_reply_to: id, msg_id: id });
  });
  for (const sendReply of replies.toReversed()) sendReply();
  return Object.fromEntries(counter.conclude(seconds * 1e9));
}

const repeat = (length: number, create: (index: number) => Call) =>
  Array.from({ length }, (_, index) => create(index));

describe('ErrorCounter', () => {
  it('counts each outcome, however the requests interleave', () => {
    const size = fc.integer({ min: 2, max: 9 });
    const property = fc.property(size, size, size, fc.gen(), (a, b, c, generate) => {
      const calls = [
        ...repeat(a, () => ['c1', 'n0', 'add', error(11, 'busy')]),
        ...repeat(b, (i) => ['n3', `n${i % 3}`, 'push', error(1000, `no ${i}`)]),
        ...repeat(c, (i) => [`n${3 + (i % 2)}`, `n${i % 3}`, 'pull']),
        ...repeat(5, (i) => ['n3', `n${i % 3}`, 'push', { type: 'push_ok' }]),
        ...repeat(2, () => ['c1', 'n0', 'read']),
      ];
      const rows = count(generate(() => fc.shuffledSubarray(calls, { minLength: calls.length })));
      expect(rows.errors?.slice(0, -1).split('\n')).toEqual([
        `${a} add requests from clients got error 11 (temporarily-unavailable): busy`,
        `${b} push requests between nodes failed with error 1000: no `,
      ]);
      expect(rows.unanswered).toBe(
        `${c} pull requests between nodes had a msg_id but got no reply`,
      );
    });
    fc.assert(property, { numRuns: runs(30) });
  });

  it.each<[string | undefined, Call, boolean]>([
    ['lin-kv', ['c1', 'n0', 'cas', error(22)], false],
    ['lin-kv', ['n1', 'n0', 'forward', error(20)], false],
    ['lin-kv', ['c1', 'n0', 'cas', error(11)], true],
    ['txn-list-append', ['c1', 'n0', 'txn', error(30)], false],
    ['g-counter', ['n0', 'seq-kv', 'read', error(20)], false],
    ['g-counter', ['n0', 'seq-kv', 'read', error(12)], true],
    ['g-counter', ['c1', 'n0', 'read', error(20)], true],
    ['echo', ['n1', 'n0', { toString: 1 }, error({ toString: 1 }, { toString: 1 })], true],
    [undefined, ['c1', 'n0', 'acquire', error(22)], false],
  ])('in workload %s, shows %j: %s', (workload, call, isShown) => {
    expect('errors' in count([call], new ErrorCounter(workload, 0))).toBe(isShown);
  });

  /** n0 sends one message, and then the nodes reply to each other with errors. */
  function bounce(length: number, getId: (index: number) => unknown, workload = 'broadcast') {
    const counter = new ErrorCounter(workload, 0);
    for (let i = 0; i <= length; i++) {
      const fields = i === 0 ? { type: 'push' } : { ...error(20), in_reply_to: getId(i - 1) };
      const body = { ...fields, msg_id: getId(i) } as never;
      counter.sent({ id: i, src: `n${i % 2}`, dest: `n${1 - (i % 2)}`, body }, 0);
    }
    return Object.fromEntries(counter.conclude(0)).errors;
  }

  it.each<[string, (index: number) => unknown, string]>([
    ['new IDs', (index) => index, 'broadcast'],
    ['a constant ID', () => 1, 'g-counter'],
    ['text IDs and a code that is normal in the workload', (index) => `id-${index}`, 'lin-kv'],
  ])('counts the errors that reply to errors, with %s', (_, getId, workload) => {
    expect(bounce(9, getId, workload)).toMatch(
      /^8 messages between nodes replied to an error with error 20 /,
    );
    expect(bounce(1, getId)).not.toContain('replied');
  });

  it.each([undefined, null])('compares errors with other messages if their IDs are %s', (id) => {
    expect(bounce(9, () => id)).toContain(
      '9 errors without in_reply_to, but only 1 other message.',
    );
    expect(bounce(1, () => id)).not.toContain('Check whether');
  });

  it.each([
    ['n0', undefined, 'from a node to itself reported error 13 (crash) without in_reply_to'],
    ['n0', 1, 'from a node to itself reported error 13 (crash)'],
    ['n1', undefined, 'between nodes reported error 13 (crash) without in_reply_to'],
    ['n1', 1, 'between nodes reported error 13 (crash)'],
    ['c2', 1, 'to clients reported error 13 (crash)'],
  ])(
    'says that nothing failed if an error for a client goes to %s with ID %s',
    (dest, id, text) => {
      const counter = new ErrorCounter('broadcast', 0);
      counter.sent({ id: 0, src: 'c1', dest: 'n0', body: { type: 'read', msg_id: 1 } }, 0);
      counter.sent({ id: 1, src: 'n0', dest, body: { ...error(13), in_reply_to: id } as never }, 0);
      expect(counter.conclude(0)).toEqual([['errors', `1 message ${text}`]]);
    },
  );

  it('omits requests that may still be in flight', () => {
    expect(count([['n0', 'n1', 'push']], new ErrorCounter('broadcast', 1000), 3)).toEqual({});
  });

  it('omits requests that a fault dropped', async () => {
    const { summary } = await simulate({
      node: ackedBroadcast,
      workload: 'broadcast',
      nodeCount: 3,
      nemesis: ['partition'],
      timeLimit: 5,
      seed: 1,
    });
    expect(summary).toMatch(/[1-9]\d* messages dropped/);
    expect(summary).not.toContain('unanswered');
  });

  it('finds a common error after many distinct texts', () => {
    const { errors } = count([
      ...repeat(500, () => ['n0', 'n1', 'push', error(11)]),
      ...repeat(200, (i) => ['n0', 'n1', 'pull', error(13, 'x'.repeat(i))]),
    ]);
    expect(errors).toMatch(/^500 push .*\n150 pull .*\n1 pull .*\nand 49 more$/);
  });

  it('limits the number of groups and open requests', () => {
    const { errors } = count([
      ...repeat(3, () => ['n0', 'n1', 'last', error(11)]),
      ...repeat(MAX_ERROR_GROUPS, (i) => ['n0', 'n1', `type${i}`, error(11)]),
    ]);
    expect(errors).toMatch(new RegExp(`^1 type[^]*and ${MAX_ERROR_GROUPS} more$`));
    const { unanswered } = count(repeat(MAX_OPEN_REQUESTS, () => ['n0', 'n1', 'push']));
    expect(unanswered).toContain(`${MAX_OPEN_REQUESTS / 2} push`);
  });

  it('agrees with the history of a test', async () => {
    const { summary, history } = await simulate({
      node: echo,
      workload: 'unique-ids',
      timeLimit: 2,
      seed: 1,
    });
    const { length } = history.filter(({ type }) => type === 'fail');
    expect(summary).toContain(`errors  ${length} generate requests from clients got error`);
  });
});
