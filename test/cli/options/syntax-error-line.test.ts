import { expect, it } from '@jest/globals';
import { findSyntaxErrorLine } from '../../../src/cli/options/syntax-error-line.ts';

it('findSyntaxErrorLine finds a mistake on any line', () => {
  const lines = JSON.stringify([{ kind: 'kill', nodes: ['n0'], from: 1 }, {}], null, 2).split('\n');
  for (const mistake of ['kill', "'a'", '// note', '"open']) {
    const found = lines.map((line, index) =>
      findSyntaxErrorLine(lines.with(index, `${mistake} ${line.replaceAll('"', '')}`).join('\n')),
    );
    expect(found).toEqual(lines.map((_, index) => index + 1));
  }
});

it('findSyntaxErrorLine names the last line of a text that ends early', () => {
  expect(findSyntaxErrorLine('[\n{},\n{}\n')).toBe(3);
});
