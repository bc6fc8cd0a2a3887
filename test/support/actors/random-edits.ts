import { type AnyStateMachine, fromPromise, setup, spawnChild } from 'xstate';
import fc from '../fast-check.ts';

/*
 * Generates two versions of a state with timers, invocations, entry actions, or spawned promises.
 * Each element has a job that survives every edit. The matcher never sees the jobs, so they show
 * independently which new element continues which old one.
 */

const KINDS = ['after', 'invoke', 'entry', 'spawn'] as const;
const STYLES = ['named', 'literal', 'function', 'helper', 'numbered'] as const;
const JOBS = [0, 1, 2, 3, 4, 5];

export interface Element {
  job: number;
  /** How the element refers to its job. See `getSource`. */
  style: (typeof STYLES)[number];
  delay: number;
  /** An ID or the name of a delay. */
  name?: string | undefined;
  target?: string | undefined;
  isEdited?: boolean;
  hasAction?: boolean;
  hasGuard?: boolean;
}

export interface Version {
  kind: (typeof KINDS)[number];
  elements: Element[];
  /** The number that the bundler gives the first function named `save`. */
  firstNumber: number;
  isMinified: boolean;
}

/** Each edit changes a version in place. `random` is an arbitrary natural number. */
const EDITS = {
  add({ elements }, _, random) {
    const style = STYLES[random % STYLES.length] as Element['style'];
    const job = Math.max(2, ...elements.map((other) => other.job)) + 1;
    elements.splice(random % (elements.length + 1), 0, { job, style, delay: 2 * job - 5 });
  },
  remove: ({ elements }, element) => elements.splice(elements.indexOf(element), 1),
  reorder: (version) => (version.elements = version.elements.toReversed()),
  'lengthen every delay': ({ elements }) => elements.forEach((element) => (element.delay += 2)),
  'edit a function': (_, element) => (element.isEdited = true),
  'add an action': (_, element) => (element.hasAction = true),
  'add a guard': (_, element) => (element.hasGuard = true),
  'change a name': (_, element) => (element.name = `renamed${element.job}`),
  'change a target': (_, element) => (element.target &&= 'closed'),
  'renumber the bundle': (version) => version.firstNumber++,
  'toggle the minifier': (version) => (version.isMinified = !version.isMinified),
} satisfies Record<string, (version: Version, element: Element, random: number) => unknown>;

export interface Deployment {
  old: Version;
  next: Version;
  edits: (keyof typeof EDITS)[];
}

/** Returns whether two elements have code that only a closure or a bundler tells apart. */
export const hasLookalikes = ({ elements }: Version) =>
  (['helper', 'numbered'] as const).some(
    (style) => elements.filter((element) => element.style === style).length > 1,
  );

const listNumbered = ({ elements }: Version) =>
  elements.filter(({ style }) => style === 'numbered');

/** Excludes the edits that the manual lists as undetectable. */
function isDetectable({ old, next, edits }: Deployment): boolean {
  const has = (...names: Deployment['edits']) => names.some((name) => edits.includes(name));
  const isAlike = hasLookalikes(old) || hasLookalikes(next);
  const changesCode = has(
    'edit a function',
    'add a guard',
    'renumber the bundle',
    'toggle the minifier',
  );
  return !(has('add') && has('remove')) && !(has('reorder') && (isAlike || changesCode));
}

/**
 * Matches the removals that can hit a known bug: a late `null` entry stops a remaining lookalike.
 * `random-edits.slow.test.ts` has the smallest case as a failing test.
 */
function canStopWrongLookalike({ old, next, edits }: Deployment): boolean {
  const [before, after] = [listNumbered(old), listNumbered(next)];
  const hasTarget = after.some(({ target }) => target !== undefined);
  const keepsIds =
    before.every(({ name }) => name !== undefined) && !edits.includes('change a name');
  return old.kind === 'invoke' && after.length < before.length && hasTarget && !keepsIds;
}

const anyElement = fc.record({
  style: fc.constantFrom(...STYLES),
  target: fc.constantFrom(undefined, undefined, 'paid', 'expired'),
  hasName: fc.constantFrom(false, false, false, true),
});
const anyEdit = fc.tuple(
  fc.constantFrom(...(Object.keys(EDITS) as Deployment['edits'])),
  fc.nat(99),
);

export const deployments: fc.Arbitrary<Deployment> = fc
  .record({
    kind: fc.constantFrom(...KINDS),
    elements: fc.array(anyElement, { minLength: 1, maxLength: 3 }),
    hasOneStyle: fc.boolean(),
    isMinified: fc.constantFrom(false, false, false, true),
    script: fc.uniqueArray(anyEdit, { minLength: 1, maxLength: 3, selector: ([name]) => name }),
  })
  .map(({ kind, elements, hasOneStyle, isMinified, script }) => {
    const old: Version = {
      kind,
      elements: elements.map(({ style, target, hasName }, job) => ({
        job,
        style: (hasOneStyle && elements[0]?.style) || style,
        delay: 2 * job + 2,
        name: hasName ? `name${job}` : undefined,
        target,
      })),
      firstNumber: 0,
      isMinified,
    };
    const next: Version = { ...old, elements: old.elements.map((element) => ({ ...element })) };
    for (const [name, random] of script) {
      const element = next.elements[random % next.elements.length];
      if (element) EDITS[name](next, element, random);
    }
    return { old, next, edits: script.map(([name]) => name) };
  })
  .filter((deployment) => isDetectable(deployment) && !canStopWrongLookalike(deployment));

/** Returns the source code of an element's function, and the name of the variable that it calls. */
function getSource(element: Element, { elements, firstNumber, isMinified }: Version) {
  const { job, style } = element;
  const number =
    firstNumber + elements.filter((other) => other.style === style && other.job < job).length;
  const readable = style === 'numbered' ? `save${number > 0 ? `$${number}` : ''}` : 'work';
  const callee = isMinified ? (style === 'numbered' ? `a${number}` : 'w') : readable;
  // An edit to a helper changes all of the functions that it creates.
  const isEdited = elements.some(
    (other) =>
      other.isEdited && (other === element || (style === 'helper' && other.style === style)),
  );
  const rest = `${style === 'literal' ? `, 'job${job}'` : ''}${isEdited ? ', true' : ''}`;
  const call = style === 'numbered' ? `${callee}(args${rest}).valueOf()` : `${callee}(args${rest})`;
  const text =
    style === 'function' ? `function runJob${job}(args) { return ${call}; }` : `(args) => ${call}`;
  return { callee, text: isMinified ? text.replaceAll(/ (?=\W)|(?<=\W) /g, '') : text };
}

/** @param run does a job, given the arguments of its action or promise */
export function createVersion(
  version: Version,
  run: (job: number, args: any) => Promise<unknown>,
): AnyStateMachine {
  const { kind, elements } = version;
  const getAction = (element: Element) => {
    if (element.style === 'named') return `job${element.job}`;
    const { callee, text } = getSource(element, version);
    return new Function(callee, `return ${text}`)((args: unknown) => run(element.job, args));
  };
  const getLogic = (element: Element) =>
    element.style === 'named' ? `job${element.job}` : fromPromise(getAction(element));
  // The targets are child states, so that one transition doesn't stop the other elements.
  const getTransition = ({ target, hasAction, hasGuard }: Element, ...actions: unknown[]) => ({
    target: target && `.${target}`,
    actions: hasAction ? ['audit', ...actions] : actions,
    ...(hasGuard && { guard: () => true }),
  });
  const getEntry = (element: Element) => [
    ...(element.hasAction ? ['audit'] : []),
    kind === 'spawn' ? spawnChild(getLogic(element) as never) : getAction(element),
  ];
  const getList = {
    after: () =>
      Object.fromEntries(
        elements.map((timer) => [
          timer.name ?? timer.delay * 1000,
          getTransition(timer, getAction(timer)),
        ]),
      ),
    invoke: () =>
      elements.map((element) => ({
        id: element.name,
        src: getLogic(element),
        onDone: getTransition(element),
      })),
    entry: () => elements.flatMap(getEntry),
  };
  const key = kind === 'spawn' ? 'entry' : kind;
  const byJob = (create: (run: (args: unknown) => Promise<unknown>) => unknown) =>
    Object.fromEntries(JOBS.map((job) => [`job${job}`, create((args) => run(job, args))]));
  return setup({
    actions: { ...byJob((action) => action), audit: () => {} },
    actors: byJob(fromPromise),
    delays: Object.fromEntries(elements.map(({ name, delay }) => [name, delay * 1000])),
  } as never).createMachine({
    id: 'order',
    initial: 'open',
    states: {
      open: {
        initial: 'idle',
        states: { idle: {}, paid: {}, expired: {}, closed: {} },
        [key]: getList[key](),
      },
    },
  } as never) as unknown as AnyStateMachine;
}

/** Returns the names that `renamed` can use for an element. The first one is always valid. */
export function listNames(element: Element, { kind, elements }: Version): string[] {
  const { name, delay, job, style } = element;
  const index = elements.indexOf(element);
  if (kind === 'after') return [`open.after.${name ?? delay * 1000}`];
  if (kind === 'invoke') return [name ?? index, `job${job}`].map((key) => `open.invoke.${key}`);
  const position = index + elements.slice(0, index + 1).filter(({ hasAction }) => hasAction).length;
  if (style === 'named') return [];
  return [`machine.states.open.entry.${position}${kind === 'spawn' ? '.src' : ''}`];
}
