import type { AnyStateMachine } from 'xstate';
import { getGuardLabel } from '../../../node/statechart/names.ts';
import { InvalidExportError } from '../../../node/wire/usage-error.ts';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import { indexConfigPaths, resolveConfigPath } from '../../state/config-paths.ts';
import { collectCode, describeCode, unindent } from '../outline/machine-outline.ts';

/*
 * Twins are different functions with the same source in one list, as in `[mail('a'), mail('b')]`.
 * Only their branches can show that a deployment reordered them. A branch is the transition,
 * invocation, or spawn that holds the function.
 */

/** A function, or something that holds functions, at a config path. Twins have the same `key`. */
interface Candidate {
  path: string;
  key: string;
  value: unknown;
}

/** Returns the config path of the outermost list that holds a path, and a digest of its branch. */
export function describePlace(machine: AnyStateMachine, path: string) {
  const keys = path.split('.');
  const parts = keys.map((_, end) => resolveConfigPath(machine, keys.slice(0, end + 1).join('.')));
  // The lists of an enclosing machine hold all twins alike.
  const start = parts.slice(0, -1).findLastIndex(isStateMachine);
  const isItem = (_: unknown, index: number) => index > start && Array.isArray(parts[index - 1]);
  const branches = parts.filter(isItem).map((item) => {
    const { id, src, input, guard, target, actions, onDone, onError } = Object(item);
    const names = [isStateMachine(src) && src.id, guard && getGuardLabel(guard)];
    return collectCode([names, id, src, input, guard, target, actions, onDone, onError]).join('');
  });
  const list = keys.filter((key, index) => !isItem(key, index)).join('.');
  return { list, branch: describeCode(unindent(branches.join())).code ?? '' };
}

/** Returns each candidate that has a twin, with its branch and its twins in an equal branch. */
export function findTwins(machine: AnyStateMachine, candidates: readonly Candidate[]) {
  const groups = new Map<string, Candidate[]>();
  for (const candidate of candidates)
    groups.set(candidate.key, [...(groups.get(candidate.key) ?? []), candidate]);
  return [...groups.values()].flatMap((group) => {
    if (group.length === 1) return [];
    const places = group.map(({ path, value }) => {
      const code = isStateMachine(value) ? [value.config, value.implementations] : value;
      return { path, parts: collectCode(code), ...describePlace(machine, path) };
    });
    return places.flatMap(({ path, parts, list, branch }) => {
      const twins = places.filter(
        (other) => other.list === list && other.parts.some((part, at) => part !== parts[at]),
      );
      const double = twins.find((other) => other.branch === branch)?.path;
      return twins.length > 0 ? { path, branch, double } : [];
    });
  });
}

/** @throws InvalidExportError if reordering a list could restart other code, and no deployment could tell */
export function validateTwins(machine: AnyStateMachine, inlineSites: readonly Candidate[]): void {
  // An invocation restarts with its stored input, so the function that computed it doesn't matter.
  const invocations = [...indexConfigPaths(machine)].flatMap(([value, path]) => {
    const key = /^.*\.invoke(?=\.\d+$)/.exec(path)?.[0];
    return key ? { path, key, value: { ...Object(value), input: undefined } } : [];
  });
  const twin = findTwins(machine, [...invocations, ...inlineSites]).find(({ double }) => double);
  if (!twin) return;
  throw new InvalidExportError(
    `${twin.path} and ${twin.double} have different functions with the same source, so the wrong one could restart after you reorder them. Name actions in setup({ actions }), and give invocations and spawns an id.`,
  );
}
