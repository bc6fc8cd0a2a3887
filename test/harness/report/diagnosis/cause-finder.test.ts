import { expect, it } from '@jest/globals';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import type { LogDiagramRow } from '../../../../src/harness/checkers/anomaly-diagram.ts';
import {
  addCausesToResults,
  createCauseFinder,
} from '../../../../src/harness/report/diagnosis/cause-finder.ts';
import { listKills } from '../../../../src/harness/report/diagnosis/fault-queries.ts';
import { TrafficSummary } from '../../../../src/harness/report/recording/traffic-summary.ts';
import { CallRecorder } from '../../../../src/harness/report/recording/call-recorder.ts';
import type { RecordedMessage } from '../../../../src/harness/report/report-data.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';

/**
 * Finds the cause of a log anomaly. Clients send to n0 at 1 s and 3 s, receive `offsets`, and poll
 * n1 at 4 s.
 */
function explain(
  offsets: number[],
  schedule: Fault[],
  list: RecordedMessage[] = [],
  { outcome = 'ok' as 'ok' | 'fail', sampleInterval = 1 } = {},
) {
  const options = { ...completeOptions({ workload: 'kafka', nodeCount: 3 }), workload: '' };
  const inEvidence = new Map(
    [1, 3, 4].map((second, event) => {
      const [invokedAt, endedAt] = [second * 1e6, second * 1e6];
      const process = second === 4 ? 1 : 0;
      return [event, { process, text: '', invokedAt, endedAt, outcome }];
    }),
  );
  const rows = offsets.map((offset, event): LogDiagramRow => {
    const sent = { process: 0, event, outcome: 'ok' as const };
    return { offset, message: event + 1, sent, polled: 0, places: [null], isWrong: true };
  });
  const recording = {
    span: { from: 0, to: 5e6 },
    additions: [],
    operations: { list: [], total: 0, sampleInterval: 1 },
    messages: { list, before: 0, total: list.length, sampleInterval },
    calls: new CallRecorder(),
    traffic: new TrafficSummary(),
    inEvidence,
    paths: new Map(),
    tracer: {} as never,
    allMessages: undefined,
    valueKeys: [],
    inventedValues: new Map(),
    kills: listKills({ options, schedule }, [], Infinity),
  };
  const findCause = createCauseFinder(recording, { options, schedule } as never, []);
  return findCause({ picture: { kind: 'log', rows, polls: [{ process: 1, event: 2 }] } });
}

it('the cause finder suspects a partition that dropped a message to the polled node', () => {
  const partition: Fault = {
    kind: 'partition',
    from: 2,
    to: 3.5,
    shape: 'one',
    cuts: { n1: ['n0'] },
  };
  const delivered = {
    id: 0,
    src: 'n0',
    dest: 'n1',
    type: '',
    body: '',
    sentAt: 1e6,
    arrivedAt: [1e6],
  };
  const lost = { id: 1, src: 'n0', dest: 'n1', type: '', body: '', sentAt: 3.1e6, arrivedAt: [] };
  expect(explain([0, 1], [{ ...partition, to: 5 }], [delivered, lost])).toMatchObject({
    why: [],
    asks: [
      'n0 accepted “send 2” at 3.00 s, but a partition dropped its next message to n1. Does n0 resend lost messages?',
    ],
  });
  // A failed send wasn't accepted, and a sample doesn't show which message was next.
  for (const changes of [{ outcome: 'fail' as const }, { sampleInterval: 2 }])
    expect(explain([0, 1], [{ ...partition, to: 5 }], [lost], changes)?.asks).toBeUndefined();
  // A partition that dropped no messages is not a cause.
  expect(explain([0, 1], [{ ...partition, to: 5 }])?.asks).toBeUndefined();
});

it('the cause finder suspects a kill of any node between two sends that received the same offset', () => {
  const kill: Fault = { kind: 'kill', from: 2, to: 2.5, nodes: ['n2'] };
  expect(explain([0, 0], [kill])).toMatchObject({
    why: [],
    asks: [
      'n2 was killed at 2.00 s, between the conflicting operations. Did it lose state on restart?',
    ],
    faults: [{ kind: 'kill', nodes: ['n2'] }],
  });
});

it('addCausesToResults suggests no fault as the cause of a missed own write', () => {
  const findings = ['missed own write', 'G1a'].map((type) => ({ type, evidence: [{}] }));
  const asks = ['Did a partition drop it?'];
  const results = addCausesToResults({ findings } as never, () => ({ why: [], asks }) as never);
  expect(results.findings.map(({ evidence }) => evidence)).toEqual([[{}], [{ asks }]]);
});

it('no finding gets a cause if nodes did not converge, because the recording ignores components', () => {
  const findings = ['not converged', 'repeated'].map((type) => ({
    type,
    evidence: [{ value: 1 }],
  }));
  const results = addCausesToResults({ findings } as never, () => ({ why: ['A cause'] }) as never);
  expect(results.findings).toEqual(findings);
});
