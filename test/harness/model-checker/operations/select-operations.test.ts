import { expect, it } from '@jest/globals';
import { defineProtocol, reply, request, RpcError, Type } from 'maelstate';
import { setup } from 'xstate';
import { selectOperations } from '../../../../src/harness/model-checker/operations.ts';
import { formatOperationText } from '../../../../src/harness/stepper/operation-text.ts';
import { findWorkload } from '../../../../src/harness/workloads/find-workload.ts';
import type { Workload } from '../../../../src/harness/workloads/workload.ts';
import locks from '../../../examples/job-locks/workload.ts';
import { modelCheckMachine } from '../model-check-machine.ts';
import { createServerNode, servers } from './servers.ts';

const select = (workload: Workload, count: number, scripted?: string[]) =>
  selectOperations(workload, 1, count, scripted)
    .map((operation) => formatOperationText(workload, operation))
    .join('; ');

it.each([
  ['lin-kv', 'write 0 3; read 0'],
  ['txn-list-append', 'txn [["append",0,1]]; txn [["r",0,null]]'],
  ['txn-rw-register', 'txn [["w",0,1]]; txn [["r",0,null]]'],
  ['broadcast', 'broadcast 0; broadcast 1'],
])('the default operations of %s are %s', (name, operations) => {
  expect(select(findWorkload(name), 2)).toBe(operations);
});

it('lin-kv does not repeat a write of the script', () => {
  expect(select(findWorkload('lin-kv'), 2, ['write 0 3'])).toBe('write 0 3; write 0 4; read 0');
});

/** Creates a custom workload with the operations `a` and `b`. */
const createWorkload = (createSource: Workload['createSource'], name = 'custom'): Workload => {
  const schemas = findWorkload('broadcast').operations['broadcast']!;
  return { ...locks, name, operations: { a: schemas, b: schemas }, createSource };
};

it('the second pass uses the next worker and the same key, but repeats no random ID', () => {
  const workload = createWorkload(({ random }) => ({
    next: (worker) => ({ f: 'a', value: [worker, random.index(5), random.index(1e12)] }),
  }));
  const values = selectOperations(workload, 1, 8).map(({ value }) => value as number[]);
  expect(values.map(([worker]) => worker)).toEqual([0, 0, 1, 1, 0, 0, 1, 1]);
  expect(values[2]![1]).toBe(values[0]![1]);
  expect(new Set(values.map(([, key]) => key)).size).toBeGreaterThan(2);
  expect(new Set(values.map(([, , id]) => id)).size).toBe(8);
});

it('a wait for another worker is only a warning, but a wait of one worker is a violation', async () => {
  const lock = { lock: Type.String(), owner: Type.String() };
  const check = (isBlocked: (owner: string) => boolean) => {
    const acquire = [
      { guard: ({ event }: any) => isBlocked(event.body.owner), actions: () => {} },
      { actions: reply() },
    ];
    const node = setup({
      schemas: defineProtocol({ acquire: request(lock), release: request(lock) }),
    }).createMachine({
      on: { acquire, release: { actions: reply(() => new RpcError('precondition-failed', 'no')) } },
    } as never);
    return modelCheckMachine(node, locks, { nodeCount: 1, operations: 3 });
  };
  const { end, warnings, operations } = await check((owner) => owner !== 'worker 0');
  expect([end, warnings.length, operations.join().includes('worker 1')]).toEqual([
    'complete',
    1,
    false,
  ]);
  expect(await check(() => true)).toMatchObject({ end: 'problem' });
});

it('each pass uses the operation types that its worker generates', () => {
  const next = (worker: number) => ({ f: worker === 0 ? 'a' : 'b', value: 1 });
  expect(
    select(
      createWorkload(() => ({ next })),
      4,
    ),
  ).toBe('a 1; a 1; b 1; b 1');
});

it('a custom workload named lin-kv uses its own operations', () => {
  const workload = createWorkload(() => ({ next: () => ({ f: 'a', value: 1 }) }), 'lin-kv');
  expect(select(workload, 3)).toBe('a 1; a 1; a 1');
});

it.each<[keyof typeof servers, number, string[]]>([
  ['lin-kv', 0, []],
  ['lin-kv', 2, ['no cas was sent, so its effect is unchecked']],
  ['lin-kv', 3, ['no cas ever succeeded, so its effect is unchecked']],
  ['lin-kv', 4, []],
  ['broadcast', 1, []],
  ['locks', 2, ['no release ever succeeded, so its effect is unchecked']],
])(
  '`checked` names the unchecked types of %s with %d operations',
  async (name, operations, lines) => {
    const server = servers[name];
    const bounds = { nodeCount: 1, operations };
    const { checks } = await modelCheckMachine(createServerNode(server), server.workload, bounds);
    expect(checks.filter((check) => check.includes('unchecked'))).toEqual(lines);
  },
);
