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
function explain(offsets: number[], schedule: Fault[], list: RecordedMessage[] = []) {
  const options = { ...completeOptions({ workload: 'kafka', nodeCount: 3 }), workload: '' };
  const inEvidence = new Map(
    [1, 3, 4].map((second, event) => {
      const [invokedAt, endedAt] = [second * 1e6, second * 1e6];
      const process = second === 4 ? 1 : 0;
      return [event, { process, text: '', invokedAt, endedAt, outcome: 'ok' as const }];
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
    messages: { list, before: 0, total: list.length, sampleInterval: 1 },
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

it('the cause finder draws a message that a partition dropped, but does not blame it', () => {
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
    suspectedFaults: [],
    messages: [{ src: 'n0', dest: 'n1', arrivedAt: [] }],
  });
});

it('the cause finder draws a kill between two sends with the same offset, but does not blame it', () => {
  const kill: Fault = { kind: 'kill', from: 2, to: 2.5, nodes: ['n2'] };
  expect(explain([0, 0], [kill])).toMatchObject({
    why: [],
    suspectedFaults: [],
    faults: [{ kind: 'kill', nodes: ['n2'] }],
  });
});

it('addCausesToResults names no fault as the cause of a missed own write', () => {
  const findings = ['missed own write', 'G1a'].map((type) => ({ type, evidence: [{}] }));
  const why = ['A partition dropped it'];
  const results = addCausesToResults({ findings } as never, () => ({ why }) as never);
  expect(results.findings.map(({ evidence }) => evidence)).toEqual([[{}], [{ precededBy: why }]]);
});

it('no finding gets a cause if nodes did not converge, because the recording ignores components', () => {
  const findings = ['not converged', 'repeated'].map((type) => ({
    type,
    evidence: [{ value: 1 }],
  }));
  const results = addCausesToResults({ findings } as never, () => ({ why: ['A cause'] }) as never);
  expect(results.findings).toEqual(findings);
});
