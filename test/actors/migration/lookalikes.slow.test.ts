import { expect, test } from '@jest/globals';
import { assign, createMachine, fromPromise } from 'xstate';
import { getMachineOutline } from '../../../src/actors/migration/outline/machine-outline.ts';
import { pairElements } from '../../../src/actors/migration/outline/pair-elements.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

/*
 * Each job is a function in its own module. Jobs 0 to 2 are all named `process`, so a bundler
 * numbers them. The oracle is the job, which the matcher never sees.
 */
const KINDS = ['timers', 'invocations with IDs', 'invocations without IDs'] as const;
type Kind = (typeof KINDS)[number];

/** The source code of an inline function, given the name that the bundler chose for its job. */
const styles = {
  calls: (name: string) => `() => ${name}()`,
  'shorthand properties': (name: string) => {
    const key = name.replace(/\$.*/, '');
    return `() => submit({ ${key === name ? key : `${key}: ${name}`} })`;
  },
  'non-ASCII calls': (name: string): string => styles.calls(name.replace('process', '保存')),
  'non-ASCII properties': (name: string): string =>
    styles['shorthand properties'](name.replace('process', 'payé')),
  'named functions': (name: string) => `function ${name}() { return ${name}.result; }`,
};
type Style = keyof typeof styles;

interface Build {
  /** The jobs of the state's elements, in order. */
  jobs: number[];
  /** The number that the bundler appends to the name of each job, where 0 is none. */
  numbers: number[];
  delays?: number[];
  /** The job whose inline function has been edited. */
  edited?: number;
  /** The named actions of every element. */
  actions?: string[];
}

function readElements(kind: Kind, style: Style, build: Build) {
  const { jobs, numbers, delays, edited, actions = [] } = build;
  const elements = jobs.map((job, index) => {
    const name = job > 2 ? `otherJob${job}` : `process${numbers[job] ? `$${numbers[job]}` : ''}`;
    const source = styles[style](name).replace('()', job === edited ? '(args)' : '()');
    // oxlint-disable-next-line no-eval -- the test needs functions with this exact source code
    const run = globalThis.eval(`(${source})`);
    return { job, delay: delays?.[index] ?? job + 1, run };
  });
  const after = Object.fromEntries(
    elements.map(({ delay, run }) => [`delay${delay}`, { actions: [assign(run), ...actions] }]),
  );
  const invoke = elements.map(({ job, run }) => ({
    ...(kind === 'invocations with IDs' && { id: `job${job}` }),
    src: fromPromise(run),
    onDone: { actions },
  }));
  const machine = createMachine((kind === 'timers' ? { after } : { invoke }) as never);
  const { root } = getMachineOutline(machine);
  return root.after ?? root.invoke ?? [];
}

/** Returns the job that each old element continues with, or `undefined` if it blocks its actor. */
function deploy(kind: Kind, style: Style, old: Build, next: Build) {
  const loaded = readElements(kind, style, next);
  const stored = JSON.parse(JSON.stringify(readElements(kind, style, old))) as typeof loaded;
  const pairs = pairElements(kind === 'timers' ? 'after' : 'invoke', stored, loaded);
  return stored.map(
    (part) => next.jobs[loaded.findIndex((other) => other === pairs.get(part)?.next)],
  );
}

/** Returns the old jobs that continue with another job's code. */
function findConfused(kind: Kind, style: Style, old: Build, next: Build) {
  const jobs = deploy(kind, style, old, next);
  return old.jobs.filter((job, index) => (jobs[index] ?? job) !== job);
}

const jobLists = fc.shuffledSubarray([0, 1, 2, 3, 4], { minLength: 1 });
const NUMBERS = [0, 1, 2, 3, 10];
const anyNumbers = fc.shuffledSubarray(NUMBERS, { minLength: 3, maxLength: 3 });
/** Other code in the bundle shifts the numbers, but the order of the modules stays the same. */
const shiftedNumbers = fc.subarray(NUMBERS, { minLength: 3, maxLength: 3 });
const options = { numRuns: runs(30) };

const combinations = KINDS.flatMap((kind) =>
  (Object.keys(styles) as Style[]).map((style) => [kind, style] as const),
);

test.each(combinations)('unchanged %s that use %s continue in another bundle', (kind, style) => {
  fc.assert(
    fc.property(jobLists, shiftedNumbers, shiftedNumbers, (jobs, before, after) => {
      // Renumbered lookalikes without names can also have been reordered.
      const isRenumbered = jobs.some((job) => before[job] !== after[job]);
      const hasLookalikes = jobs.filter((job) => job <= 2).length > 1;
      const mayWait = kind === 'invocations without IDs' && isRenumbered && hasLookalikes;
      const continued = deploy(kind, style, { jobs, numbers: before }, { jobs, numbers: after });
      expect(continued.map((job, index) => job ?? (mayWait && jobs[index]))).toEqual(jobs);
    }),
    options,
  );
});

test.each(combinations)('reordering imports never confuses %s that use %s', (kind, style) => {
  fc.assert(
    fc.property(jobLists, anyNumbers, anyNumbers, (jobs, before, after) => {
      expect(
        findConfused(kind, style, { jobs, numbers: before }, { jobs, numbers: after }),
      ).toEqual([]);
    }),
    options,
  );
});

test.each(combinations)(
  'adding or removing one of the %s that use %s confuses none',
  (kind, style) => {
    fc.assert(
      fc.property(
        jobLists,
        fc.nat(),
        shiftedNumbers,
        shiftedNumbers,
        (jobs, index, first, second) => {
          const longer = { jobs, numbers: first };
          const shorter = { jobs: jobs.toSpliced(index % jobs.length, 1), numbers: second };
          expect(findConfused(kind, style, longer, shorter)).toEqual([]);
          expect(findConfused(kind, style, shorter, longer)).toEqual([]);
        },
      ),
      options,
    );
  },
);

test.each(combinations)('reordering %s that use %s confuses none', (kind, style) => {
  const orders = fc.shuffledSubarray([0, 1, 2, 3], { minLength: 4 });
  const delays = fc.subarray([1, 2, 3, 4, 5], { minLength: 4, maxLength: 4 });
  const lists = fc.record({ jobs: orders, delays });
  fc.assert(
    fc.property(lists, lists, anyNumbers, (old, next, numbers) => {
      expect(findConfused(kind, style, { ...old, numbers }, { ...next, numbers })).toEqual([]);
    }),
    options,
  );
});

test.each([
  [
    [0, 1],
    [2, 3],
  ],
  [
    [1, 2],
    [2, 3],
  ],
])('lookalikes that are reordered while %j become %j wait', (before, after) => {
  const [old, next] = [
    { jobs: [0, 1], numbers: before },
    { jobs: [1, 0], numbers: after },
  ];
  expect(deploy('invocations without IDs', 'calls', old, next)).toEqual([undefined, undefined]);
});

test('different functions continue if a bundler renumbers all of them', () => {
  const read = (number: number) => {
    const invoke = ['pay', 'ship'].map((name) => ({
      // oxlint-disable-next-line no-eval -- the test needs functions with this exact source code
      src: fromPromise(globalThis.eval(`() => ${name}$${number}()`)),
    }));
    return getMachineOutline(createMachine({ invoke })).root.invoke ?? [];
  };
  const [before, after] = [JSON.parse(JSON.stringify(read(1))), read(2)];
  expect([...pairElements('invoke', before, after).values()].map(({ next }) => next)).toEqual(
    after,
  );
});

test.each(combinations)('editing one of the %s that use %s confuses none', (kind, style) => {
  const edits = fc.record({ jobs: jobLists, edited: fc.nat(2), actions: fc.subarray(['record']) });
  fc.assert(
    fc.property(edits, anyNumbers, anyNumbers, ({ edited, ...build }, before, after) => {
      const [old, next] = [
        { ...build, numbers: before },
        { ...build, numbers: after, edited },
      ];
      expect(findConfused(kind, style, old, next)).toEqual([]);
      expect(findConfused(kind, style, next, old)).toEqual([]);
    }),
    options,
  );
});

test.each(KINDS)('%s continue if an element with other code is added before them', (kind) => {
  const numbers = [1, 0];
  const old = { jobs: [0, 1], delays: [2, 3], numbers };
  const next = { jobs: [3, 0, 1], delays: [1, 2, 3], numbers };
  expect(deploy(kind, 'calls', old, next)).toEqual([0, 1]);
});

test.each([
  ['timers', [undefined, undefined]],
  ['invocations without IDs', [undefined, undefined]],
  ['invocations with IDs', [0, 1]],
] as const)('if two lookalikes exchange their code, %s continue as %j', (kind, expected) => {
  const jobs = [0, 1];
  const [old, next] = [
    { jobs, numbers: [0, 1] },
    { jobs, numbers: [1, 0] },
  ];
  expect(deploy(kind, 'calls', old, next)).toEqual(expected);
});

test('readable functions with short names are not lookalikes', () => {
  const readCalls = (...names: string[]) => {
    // oxlint-disable-next-line no-eval -- the test needs functions with this exact source code
    const invoke = names.map((name) => ({ src: fromPromise(globalThis.eval(`() => ${name}()`)) }));
    return getMachineOutline(createMachine({ invoke })).root.invoke ?? [];
  };
  const [before, after] = [readCalls('pay'), readCalls('log', 'pay')];
  expect([...pairElements('invoke', before, after).values()]).toMatchObject([{ next: after[1] }]);
});

test('code is recognized after a bundler indents it further or less', () => {
  const read = (depth: number, ...names: string[]) => {
    const invoke = names.map((name) => {
      const source = `() => {\n\t${name}();\n}`.replaceAll('\n', `\n${'\t'.repeat(depth)}`);
      // oxlint-disable-next-line no-eval -- the test needs functions with this exact source code
      return { src: fromPromise(globalThis.eval(source)) };
    });
    const loaded = getMachineOutline(createMachine({ invoke })).root.invoke ?? [];
    return { loaded, stored: JSON.parse(JSON.stringify(loaded)) as typeof loaded };
  };
  const [short, long] = [read(2, 'charge', 'ship'), read(3, 'notify', 'ship', 'charge')];
  const pair = ({ stored }: typeof short, { loaded }: typeof short) => {
    const pairs = pairElements('invoke', stored, loaded);
    return stored.map((old) => loaded.findIndex((next) => next === pairs.get(old)?.next));
  };
  expect(pair(short, long)).toEqual([2, 1]);
  expect(pair(long, read(1, 'charge', 'notify', 'ship'))).toEqual([1, 2, 0]);
});

test('an amount in dollars is not taken for a number that a bundler added', () => {
  const readCoupons = (...amounts: number[]) => {
    const invoke = amounts.map((amount) => ({
      // oxlint-disable-next-line no-eval -- the test needs functions with this exact source code
      src: fromPromise(globalThis.eval(`() => grant('$${amount} coupon')`)),
    }));
    return getMachineOutline(createMachine({ invoke })).root.invoke ?? [];
  };
  const [before, after] = [readCoupons(5, 10), readCoupons(5, 10, 20)];
  const pairs = pairElements('invoke', before, after);
  expect(before.map((old) => pairs.get(old)?.next)).toEqual(after.slice(0, 2));
});
