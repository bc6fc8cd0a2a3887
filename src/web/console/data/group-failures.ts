import { groupBy } from '../../../harness/utils/group-by.ts';
import type { ConsoleActor } from '../../../actors/http/console-data.ts';

/** Failed actors whose error messages are equal or match the same pattern. */
export interface FailureGroup {
  /** The error message with its variable parts replaced by `…`. Identifies the group. */
  pattern: string;
  /** The text to display: the exact message if all actors share it, otherwise the pattern. */
  error: string;
  /** Sorted by failure time, most recent first. */
  actors: ConsoleActor[];
  /** True if no actor has this error anymore and the group remains only as a placeholder. */
  isCleared?: boolean;
}

/**
 * Messages that differ only in a context value, such as a customer name, are merged if there are
 * more variants than this.
 */
const MAX_SEPARATE_VARIANTS = 5;
/**
 * Three or more variants are also merged if they average at most this many actors each. Variants
 * with many actors, such as one for each unavailable region, stay separate.
 */
const MAX_ACTORS_PER_MERGED_VARIANT = 3;

/**
 * Groups failed actors by error message, most recent failure first. Messages that differ only in
 * IDs belong to the same group.
 *
 * @param pinnedGroups Groups that must keep their position, because the user may be about to click
 *   one of their buttons.
 */
export function groupFailures(
  failed: readonly ConsoleActor[],
  pinnedGroups: readonly FailureGroup[] = [],
): FailureGroup[] {
  const actors = failed.toSorted((a, b) => (b.changedAt ?? '').localeCompare(a.changedAt ?? ''));
  const pinnedPatterns = new Set(pinnedGroups.map(({ pattern }) => pattern));
  const groups = buildGroups(actors, choosePatterns(actors, pinnedPatterns));
  const groupsByPattern = new Map(groups.map((group) => [group.pattern, group]));
  return [
    ...pinnedGroups.map(
      (group) => groupsByPattern.get(group.pattern) ?? { ...group, isCleared: true },
    ),
    ...groups.filter(({ pattern }) => !pinnedPatterns.has(pattern)),
  ];
}

/** One exact error message, and the actors that failed with it. */
interface Variant {
  error: string;
  actors: readonly ConsoleActor[];
}

const getError = ({ error = '' }: ConsoleActor) => error;

/**
 * Maps each error message to the pattern of its group. A narrow pattern masks only IDs, and a broad
 * pattern also masks context values. A pinned pattern takes precedence.
 */
function choosePatterns(
  failed: readonly ConsoleActor[],
  pinnedPatterns: ReadonlySet<string>,
): Map<string, string> {
  const variants = Array.from(groupBy(failed, getError), ([error, actors]) => ({ error, actors }));
  const variantsByPattern = groupBy(variants, ({ error, actors }) =>
    maskActorValues(error, actors),
  );
  const patterns = new Map<string, string>();
  for (const [broadPattern, similarVariants] of variantsByPattern) {
    const isMerged = pinnedPatterns.has(broadPattern) || shouldMerge(similarVariants);
    for (const { error, actors } of similarVariants) {
      const narrowPattern = maskIds(error);
      const staysSeparate = pinnedPatterns.has(narrowPattern) || (!isMerged && actors.length > 1);
      patterns.set(error, staysSeparate ? narrowPattern : broadPattern);
    }
  }
  return patterns;
}

function shouldMerge(variants: readonly Variant[]): boolean {
  if (variants.length > MAX_SEPARATE_VARIANTS) return true;
  const actorCount = variants.reduce((sum, { actors }) => sum + actors.length, 0);
  return variants.length > 2 && actorCount <= MAX_ACTORS_PER_MERGED_VARIANT * variants.length;
}

function buildGroups(
  failed: readonly ConsoleActor[],
  patternsByError: ReadonlyMap<string, string>,
): FailureGroup[] {
  const actorsByPattern = groupBy(failed, ({ error = '' }) => patternsByError.get(error) ?? error);
  return Array.from(actorsByPattern, ([pattern, actors]) => {
    const firstError = getError(actors[0] as ConsoleActor);
    const isShared = actors.every((actor) => getError(actor) === firstError);
    return { pattern, error: isShared ? firstError : pattern, actors };
  });
}

/**
 * Matches UUIDs, hashes, and numbers with at least five digits. Shorter numbers may be status codes
 * or ports.
 */
const ID_PATTERN = /\b(?=[\da-f-]*\d)[\da-f]{8}[\da-f-]*\b|\d{5,}/gi;

const maskIds = (text: string) => text.replace(ID_PATTERN, '…');

const escapeRegExp = (text: string) => text.replace(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`);

/**
 * Masks IDs in an error message, and also the values that the first and last of `actors` share,
 * such as a customer name or a single actor's own ID.
 */
function maskActorValues(text: string, actors: readonly ConsoleActor[]): string {
  const [first, last] = [actors[0], actors.at(-1)].map(
    (actor) => new Set(actor && extractActorValues(actor)),
  );
  const sharedValues = [...(first ?? [])].filter((value) => last?.has(value));
  if (sharedValues.length === 0) return maskIds(text);
  const pattern = sharedValues.map(escapeRegExp).join('|');
  return maskIds(text).replace(new RegExp(`(?<!\\w)(?:${pattern})(?!\\w)`, 'g'), '…');
}

/** Returns an actor's ID and the strings and numbers in its context excerpt. */
function extractActorValues({ id, excerpt }: ConsoleActor): string[] {
  const values = [...excerpt.matchAll(/:(?:"([^"]+)"|([\d.]+))/g)];
  return [id, ...values.map(([, string, number = '']) => string ?? number)];
}
