import { describe, expect, it } from '@jest/globals';
import { assign, createActor, createMachine } from 'xstate';
import type { ViewRecord } from '../../../src/harness/viewer/view-message.ts';
import type { NodeView } from '../../../src/node/api/view.ts';
import { NodeInspector } from '../../../src/node/inspector/node-inspector.ts';
import { Recording } from '../../../src/web/inspect/recording/recording.ts';
import { describeRecord } from '../../../src/web/inspect/records/describe-record.ts';
import fc from '../../support/fast-check.ts';

const machine = createMachine({
  context: ({ input }) => ({ view: input as NodeView }),
  on: { set: { actions: assign({ view: ({ event }) => event.view }) } },
});

/** Inspects a node whose view changes once, and returns what the inspector says about the change. */
function describeChange(before: NodeView, after: NodeView): string {
  const recording = new Recording();
  const inspector = new NodeInspector({
    node: 'n0',
    nodes: ['n0'],
    now: () => 0,
    onRecord: (record) => recording.add(record as ViewRecord),
    view: { node: ({ context }: { context: { view: NodeView } }) => context.view },
  });
  const actor = createActor(machine, { input: before, inspect: inspector.observe }).start();
  actor.send({ type: 'set', view: after });
  return describeRecord(recording, recording.end - 1).replaceAll(/^n0: set(; )?|\.$/g, '');
}

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, n) => from + n);

describe('the description of a change in values', () => {
  it.each([
    [20, 22, 'n0 learns 20 and 21'],
    [20, 46, 'n0 learns 26 values'],
    [0, 9, 'n0 learns 9 values'],
    [46, 0, 'n0 forgets 46 values'],
    [3, 1, 'n0 forgets 1 and 2'],
    [20, 20, ''],
  ])('from %i to %i values is "%s"', (before, after, text) => {
    expect(describeChange({ values: range(0, before) }, { values: range(0, after) })).toBe(text);
  });

  it('names all added or removed values, or gives their number, for any sorted list', () => {
    const lists = fc
      .subarray(range(0, 30))
      .chain((all) => fc.tuple(fc.constant(all), fc.subarray(all), fc.boolean()));
    fc.assert(
      fc.property(lists, ([all, some, isGrowing]) => {
        const [before, after] = isGrowing ? [some, all] : [all, some];
        const text = describeChange({ values: before }, { values: after });
        const changed = all.filter((value) => !some.includes(value));
        expect(text.split(' ')[1]).toBe(
          changed.length === 0 ? undefined : isGrowing ? 'learns' : 'forgets',
        );
        const numbers = (text.match(/\b\d+/g) ?? []).map(Number);
        expect(numbers).toEqual(text.includes('value') ? [changed.length] : changed);
      }),
      { numRuns: 200 },
    );
  });
});

describe('the description of a change in a long log', () => {
  const createLog = (length: number, committed: number) =>
    range(0, length).map((index) => ({
      text: `e${index}`,
      term: 1,
      isCommitted: index < committed,
    }));

  it.each([
    ['grows without a commit', createLog(20, 0), createLog(23, 0), ''],
    [
      'commits entries that the view shows',
      createLog(20, 18),
      createLog(21, 20),
      'n0 commits e18 and e19',
    ],
    [
      'commits more than the view shows',
      createLog(20, 0),
      createLog(20, 20),
      'n0 commits its log up to e19',
    ],
    [
      'is truncated',
      createLog(20, 18),
      createLog(18, 18),
      'n0 overwrites e18 from term 1 and e19 from term 1',
    ],
  ])('is right if the log %s', (_, before, after, text) => {
    expect(describeChange({ log: before }, { log: after })).toBe(text);
  });

  it('aligns the logs of a view that also has values', () => {
    const values = range(0, 30);
    const [before, after] = [createLog(20, 0), createLog(23, 0)];
    expect(describeChange({ values, log: before }, { values, log: after })).toBe('');
  });
});

it.each([
  [{ isKilled: true }, 'n2 is killed.'],
  [{ failure: 'Error: broken\n  at node.ts' }, 'n2 fails: Error: broken'],
  [{}, 'n2 stops.'],
])('describes the end of a node with %j as "%s"', (fields, text) => {
  const recording = new Recording();
  recording.add({ type: 'node.gone', node: 'n2', at: 0, ...fields });
  expect(describeRecord(recording, 0)).toBe(text);
});
