import { describe, expect, it } from '@jest/globals';
import {
  findGuaranteeViolation,
  findLastingFaultViolation,
  guarantees,
  type NodeName,
} from './guarantees.ts';
import { isThorough, runs, some } from '../support/runs.ts';

// These two nodes use the same engine and data types as `broadcast` and `pn-counter`.
const names = (Object.keys(guarantees) as NodeName[]).filter(
  (name) => isThorough || (name !== 'g-set' && name !== 'g-counter'),
);

describe.each(names)('%s', (name) => {
  it.each(some([5, 2], 1))(`${guarantees[name].description}: %i nodes`, async (nodeCount) => {
    const { default: node } = await import(`../../machines/${name}/${name}.ts`);
    expect(await findGuaranteeViolation(name, node, nodeCount)).toBeUndefined();
  });
});

it.each(names.filter((name) => guarantees[name].outlasts?.length))(
  '%s works while a fault lasts',
  async (name) => {
    const { default: node } = await import(`../../machines/${name}/${name}.ts`);
    for (let seed = 1; seed <= runs(1); seed++)
      expect(await findLastingFaultViolation(name, node, seed)).toBeUndefined();
  },
  600_000,
);
