import { expect, it } from '@jest/globals';
import { registerConstants } from '../../../../src/harness/cluster/simulated-node/module-constants.ts';
import { checkInvariant } from '../../../../src/harness/cluster/simulated-node/view-checks.ts';

/** Checks two nodes, each of which holds its own result of `create`. */
const check = (create: (id: string) => unknown, isViolated: (a: any, b: any) => boolean) =>
  checkInvariant(
    {
      node: () => ({}),
      invariant: ([a, b]: any) => (isViolated(a.holds, b.holds) ? 'conflict' : undefined),
    },
    ['n0', 'n1'].map((id) => ({ id, holds: create(id) })),
  );

const createPrinter = () => ({ name: 'printer', trays: [1, 2] });

/** Makes a value the constant of a new copy of a module. */
function toConstant<T extends object>(value: T): T {
  registerConstants([value]);
  return value;
}
const printer = () => toConstant(createPrinter());

it.each<[string, () => unknown, (a: any, b: any) => boolean]>([
  ['===', printer, (a, b) => a === b],
  ['!==', () => toConstant(Object.freeze({ name: 'printer' })), (a, b) => a !== b],
  ['includes', () => [printer()], (a, b) => a.includes(b[0])],
  ['a Set', () => new Set([printer()]), (a, b) => [...a].some((item) => b.has(item))],
  ['a Map', () => new Map([[printer(), 1]]), (a, b) => [...a.keys()].some((key) => b.has(key))],
])(
  'an invariant is rejected if it compares two copies of a constant with %s',
  (_, create, isViolated) => {
    expect(() => check(create, isViolated)).toThrow(/by identity/);
  },
);

it('an invariant can compare fields, unequal objects, and the objects of one node', () => {
  expect(check(printer, (a, b) => a.name === b.name)).toBe('conflict');
  expect(
    check(
      (id) => ({ id }),
      (a, b) => a === b,
    ),
  ).toBeUndefined();
  expect(check(createPrinter, (a, b) => a !== b && a.name === b.name)).toBe('conflict');
  expect(
    check(
      () => [createPrinter(), createPrinter()],
      (_, b) => b[0] === b[1],
    ),
  ).toBeUndefined();
});

it('an invariant can follow a cycle in a summary that has a constant', () => {
  const createTree = () => {
    const root = { device: printer(), children: [] as object[] };
    root.children.push({ parent: root });
    return root;
  };
  expect(check(createTree, (_, b) => b.children[0].parent !== b)).toBeUndefined();
  expect(() => check(createTree, (a, b) => a.device === b.device)).toThrow(/by identity/);
});
