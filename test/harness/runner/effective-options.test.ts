import { describe, expect, it } from '@jest/globals';
import { getFaultDefinition, faultKinds } from '../../../src/harness/faults/fault.ts';
import {
  listEffectiveOptions,
  rejectIneffectiveOptions,
} from '../../../src/harness/runner/effective-options.ts';
import { completeOptions, type GivenOptions } from '../../../src/harness/runner/test-options.ts';
import { createFaultOfEachKind } from '../../support/simulated-test.ts';

/** Returns the options that a report lists, as an object. */
function listOptions(supplied: Partial<GivenOptions>, isSimulated = true) {
  const options = completeOptions({ workload: 'lin-kv', seed: 1, ...supplied });
  return Object.fromEntries(listEffectiveOptions(options, isSimulated));
}

const toLabel = (name: string) => name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

describe('listEffectiveOptions', () => {
  it('includes units and omits options that the command would reject', () => {
    const commonOptions = {
      'node count': '5',
      concurrency: '1n',
      'time limit': '60 s',
      rate: '5 per second',
      latency: '0 ms',
      seed: '1',
      'max messages': '1000000',
    };
    expect(listOptions({}, false)).toEqual({ ...commonOptions, 'checker time limit': '60 s' });
    expect(listOptions({ workload: 'broadcast' })).toEqual({
      ...commonOptions,
      'quiet time': '10 s',
      topology: 'grid',
    });
    const supplied = { workload: 'lin-kv', quietTime: 10 };
    expect(() => rejectIneffectiveOptions(supplied, completeOptions(supplied), true)).toThrow(
      '--quiet-time',
    );
  });

  it.each(faultKinds)('lists the options of the %s fault only if that fault is enabled', (kind) => {
    const faultOptions = Object.keys(getFaultDefinition(kind).options).map(toLabel);
    expect(Object.keys(listOptions({ nemesis: [kind] }))).toEqual(
      expect.arrayContaining(faultOptions),
    );
    const others = Object.keys(
      listOptions({ nemesis: faultKinds.filter((other) => other !== kind) }),
    );
    expect(others.filter((name) => faultOptions.includes(name))).toEqual([]);
  });

  it('lists the number of explicit faults and operations instead of the generator options', () => {
    const schedule = createFaultOfEachKind(1, 2);
    const operations = [{ time: 0, worker: 0, f: 'read', value: [0, null] }];
    const options = listOptions({ schedule, operations, nemesis: ['loss'] });
    expect(options).toMatchObject({
      schedule: `${schedule.length} (specified explicitly)`,
      operations: '1 (specified explicitly)',
    });
    for (const name of ['rate', 'nemesis', 'nemesis interval', 'loss'])
      expect(options).not.toHaveProperty(name);
  });
});
