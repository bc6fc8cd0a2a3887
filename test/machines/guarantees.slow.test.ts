import { describe, expect, it } from '@jest/globals';
import { findGuaranteeViolation, guarantees, type NodeName } from './guarantees.ts';

describe.each(Object.keys(guarantees) as NodeName[])('%s', (name) => {
  it.each([2, 5])(`${guarantees[name].description}: %i nodes`, async (nodeCount) => {
    const { default: node } = await import(`../../machines/${name}/${name}.ts`);
    expect(await findGuaranteeViolation(name, node, nodeCount)).toBeUndefined();
  });
});
