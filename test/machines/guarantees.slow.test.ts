import { describe, expect, it } from '@jest/globals';
import { findGuaranteeViolation, guarantees, type NodeName } from './guarantees.ts';
import { some } from '../support/runs.ts';

describe.each(Object.keys(guarantees) as NodeName[])('%s', (name) => {
  it.each(some([5, 2], 1))(`${guarantees[name].description}: %i nodes`, async (nodeCount) => {
    const { default: node } = await import(`../../machines/${name}/${name}.ts`);
    expect(await findGuaranteeViolation(name, node, nodeCount)).toBeUndefined();
  });
});
