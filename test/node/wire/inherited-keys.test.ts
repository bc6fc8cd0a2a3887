import { describe, expect, test } from '@jest/globals';
import { createMachine } from 'xstate';
import { parseEdn } from '../../../src/harness/history/edn.ts';
import { readChart } from '../../../src/node/statechart/chart.ts';
import { diffStateValues } from '../../../src/node/statechart/state-value.ts';
import { diffJson } from '../../../src/web/shared/context/diff-json.ts';

const lookups: Record<string, (name: string) => unknown> = {
  'the label of an event in a state with an invocation': (name) => {
    const states = { busy: { invoke: { src: 'work' }, on: { [name]: 'idle' } }, idle: {} };
    return readChart(createMachine({ initial: 'busy', states })).edges;
  },
  'a change of state': (name) => diffStateValues({ busy: 'a' }, { [name]: 'b' }),
  'a new context property': (name) => diffJson({}, { [name]: 1 }).map(({ was }) => typeof was),
  'an EDN character': (name) => parseEdn(`\\${name}`),
};

describe.each(Object.entries(lookups))('%s', (_, lookUp) => {
  function describeResult(name: string): string {
    try {
      return String(JSON.stringify(lookUp(name)));
    } catch (error) {
      return String(error);
    }
  }

  test.each(['constructor', 'toString'])('treats %s like any other name', (name) => {
    expect(describeResult(name)).toBe(describeResult('ordinary').replaceAll('ordinary', name));
  });
});
