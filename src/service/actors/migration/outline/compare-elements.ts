import { INLINE_ACTIONS, type StateElement } from './machine-outline.ts';

/** Compares an old element with a new element by one criterion. */
export type MatchPredicate = (old: StateElement, next: StateElement) => boolean;

export const hasSameName: MatchPredicate = (old, next) =>
  old.name !== undefined && old.name === next.name;
export const hasSameBehavior: MatchPredicate = ({ does }, next) =>
  does.join('\n') === next.does.join('\n');
export const hasEqualCode: MatchPredicate = ({ code }, next) => code === next.code;
export const hasSameDefinedCode: MatchPredicate = ({ code }, next) =>
  code !== undefined && code === next.code;

/** Matches the generic labels that an outline uses for unnamed actions. */
export const UNNAMED_ACTION = /^\w*\/ (action|assign|raise|enqueueActions|sendTo|emit|log)?\s*$/;

/** Returns whether an element has a target or a named action that can identify it. */
export const isDistinctive = ({ does }: StateElement) =>
  does.some((label) => !UNNAMED_ACTION.test(label));

/** Returns whether two elements differ at most in their guards, parameters, and inline functions. */
export const hasSameStructure: MatchPredicate = (old, next) =>
  old.name === next.name && hasSameStableParts(old, next);

/** Compares the sources, targets, and named actions of two elements. */
export const hasSameStableParts: MatchPredicate = (old, next) => {
  const inlineActions = next[INLINE_ACTIONS] ?? [];
  const stableLabels = next.does.filter((label) => !inlineActions.includes(label));
  const otherLabels = old.does.filter((label) => !stableLabels.includes(label));
  return (
    getSourceKind(old) === getSourceKind(next) &&
    stableLabels.every((label) => old.does.includes(label)) &&
    otherLabels.every((label) => inlineActions.length > 0 && ACTION_LABEL.test(label))
  );
};

const ACTION_LABEL = /^\w*\/ /;

export const getSourceKind = ({ src = '', machine }: StateElement) =>
  src || (machine ? '(machine)' : '(function)');
