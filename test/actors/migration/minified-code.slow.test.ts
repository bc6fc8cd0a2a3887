import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { assign, createMachine, fromPromise } from 'xstate';
import { getMachineOutline } from '../../../src/actors/migration/outline/machine-outline.ts';
import { pairElements } from '../../../src/actors/migration/outline/pair-elements.ts';

type Kind = 'timers' | 'invocations with IDs' | 'invocations without IDs';

/** The source code of the function that does job `job`, given the names that a build chose. */
const styles = {
  'named functions': (name: string, job: number) => `function ${name}(){return{job:${job}}}`,
  'calls to helpers': (name: string) => `()=>${name}()`,
  'readable functions': (_: string, job: number) => `function doJob${job}() { return {}; }`,
};
type Style = keyof typeof styles;

/** Returns the stored and the loaded elements of a state. Element `i` always does job `i`. */
function build(kind: Kind, style: Style, names: string[]) {
  const actions = names.map((name, job) =>
    // oxlint-disable-next-line no-eval -- the test needs functions with this exact source code
    assign(globalThis.eval(`(${styles[style](name, job)})`)),
  );
  const after = Object.fromEntries(actions.map((action, job) => [job + 1, { actions: action }]));
  const invoke = actions.map((action, job) => ({
    ...(kind === 'invocations with IDs' && { id: `job${job}` }),
    src: fromPromise(async () => {}),
    onDone: { actions: action },
  }));
  const machine = createMachine((kind === 'timers' ? { after } : { invoke }) as never);
  const { root } = getMachineOutline(machine);
  const loaded = root.after ?? root.invoke ?? [];
  return { loaded, stored: JSON.parse(JSON.stringify(loaded)) as typeof loaded };
}

/** Returns the new job of each old job, or -1 if its actor would be blocked. */
function rebuild(kind: Kind, old: [Style, string[]], next: [Style, string[]]): number[] {
  const [{ stored }, { loaded }] = [build(kind, ...old), build(kind, ...next)];
  const pairs = pairElements(kind === 'timers' ? 'after' : 'invoke', stored, loaded);
  return stored.map((element) => loaded.findIndex((other) => other === pairs.get(element)?.next));
}

const names = (length: number) =>
  fc.shuffledSubarray(['a', 'b', 'c', 'nY', '$9'], { minLength: length, maxLength: length });
const kinds: Kind[] = ['timers', 'invocations with IDs', 'invocations without IDs'];
const minifiedStyles: Style[] = ['named functions', 'calls to helpers'];
const combinations = kinds.flatMap((kind) => minifiedStyles.map((style) => [kind, style] as const));

test.each(combinations)('renaming never confuses %s that use %s', (kind, style) => {
  const newNames = fc.oneof(names(3), names(4));
  fc.assert(
    fc.property(names(3), newNames, (before, after) => {
      const jobs = rebuild(kind, [style, before], [style, after]);
      expect(jobs.filter((job, oldJob) => job !== oldJob && job !== -1)).toEqual([]);
    }),
  );
});

test.each([
  ['timers', 'named functions'],
  ['invocations with IDs', 'named functions'],
  ['invocations with IDs', 'calls to helpers'],
] as const)('renaming blocks no %s that use %s', (kind, style) => {
  fc.assert(
    fc.property(names(3), names(3), (before, after) => {
      expect(rebuild(kind, [style, before], [style, after])).toEqual([0, 1, 2]);
    }),
  );
});

test.each(combinations)(
  '%s that use %s need names to switch to a readable build',
  (kind, style) => {
    const expected = kind === 'invocations without IDs' ? [-1, -1] : [0, 1];
    const minified: [Style, string[]] = [style, ['a', 'b']];
    const readable: [Style, string[]] = ['readable functions', ['', '']];
    expect(rebuild(kind, minified, readable)).toEqual(expected);
    expect(rebuild(kind, readable, minified)).toEqual(expected);
  },
);

test('invocations keep their IDs if the first readable build adds another', () => {
  expect(
    rebuild(
      'invocations with IDs',
      ['named functions', ['a', 'b']],
      ['readable functions', ['', '', '']],
    ),
  ).toEqual([0, 1]);
});
