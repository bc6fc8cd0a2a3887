import { describe, expect, it } from '@jest/globals';
import {
  findGuaranteeViolation,
  findLastingFaultViolation,
  guarantees,
  type NodeName,
} from './guarantees.ts';
import { runs, some } from '../support/runs.ts';

describe.each(Object.keys(guarantees) as NodeName[])('%s', (name) => {
  it.each(some([5, 2], 1))(`${guarantees[name].description}: %i nodes`, async (nodeCount) => {
    const { default: node } = await import(`../../machines/${name}/${name}.ts`);
    expect(await findGuaranteeViolation(name, node, nodeCount)).toBeUndefined();
  });
});

const outlasting = Object.entries(guarantees).filter(([, { outlasts }]) => outlasts?.length);

it.each(outlasting.map(([name]) => name as NodeName))(
  '%s works while a fault lasts',
  async (name) => {
    const { default: node } = await import(`../../machines/${name}/${name}.ts`);
    for (let seed = 1; seed <= runs(1); seed++)
      expect(await findLastingFaultViolation(name, node, seed)).toBeUndefined();
  },
  600_000,
);
