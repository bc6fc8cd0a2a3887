import { expect, it } from '@jest/globals';
import { view } from '../../../src/replication/raft/view.ts';
import { type NodeProgram } from '../../../src/node/api/define-node.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { type Bounds, DEFAULT_BOUNDS } from '../../../src/harness/model-checker/bounds.ts';
import { verifyCluster } from '../../../src/harness/model-checker/verify.ts';
import { bugs } from '../../replication/raft/injected-bugs.ts';

/** Makes n0 the leader again with a term 1 entry that no other node has. n2 has a term 2 entry. */
const script = `start 3
fire n0
deliver
ask n0 write 0 1
drop
pass n1 300
pass n2 600
deliver n2 n1
deliver n1 n2
deliver n2 n1
deliver n1 n2
ask n2 write 0 2
drop
pass n0 600
pass n0 600
deliver n0 n1
deliver n1 n0
drop
pass n2 600
drop
pass n0 600
deliver n0 n1
deliver n1 n0
deliver n0 n1
deliver n1 n0
drop n0 n2`;

it('verify finds the Figure 8 bug when a leader commits an earlier-term entry by counting replicas', async () => {
  const program: NodeProgram = {
    ...bugs['commits earlier-term entries by counting replicas'],
    view,
  };
  const bounds = { ...DEFAULT_BOUNDS, script, operations: 0, timers: 3 } as Bounds;
  const result = await verifyCluster(program, findWorkload('lin-kv'), bounds);
  expect(result).toMatchObject({
    end: 'problem',
    problem: 'the leader of term 4 is missing a committed entry',
  });
  expect(result.choices?.slice(script.split('\n').length)).toHaveLength(11);
});
