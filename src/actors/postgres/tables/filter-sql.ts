import type { ActorConditions } from '../../queries/actor-conditions.ts';
import { WAITS_FOR_FIX } from '../../state/states.ts';
import type { SqlValue } from '../connection/statement.ts';
import { listShards } from './layout.ts';
import { toJsonb } from './rows.ts';
import type { Tables } from './schema.ts';

/** Each segment doubles the size of the condition, so the database doesn't filter by a state name that has more. */
const MAX_STATE_SEGMENTS = 6;

/** The result of `buildFilter` if the database has nothing to test. */
export const NO_FILTER = 'true';

/** Adds a value to the statement, and returns its placeholder. */
type Bind = (value: SqlValue) => string;

type TaggedState = NonNullable<ActorConditions['tagged']>[number];
type ContextCondition = NonNullable<ActorConditions['context']>[number];

/**
 * Returns an SQL condition on the `actors` table that every matching actor meets. Other actors can
 * meet it too, so the caller must still filter the rows.
 */
export function buildFilter(
  tables: Tables,
  { status, ignoresErrorWaits, state, tagged, context = [] }: ActorConditions,
  bind: Bind,
): string {
  const parts = [NO_FILTER];
  if (status === 'stuck') parts.push(mayBeStuck(tables, bind));
  else if (ignoresErrorWaits) parts.push(anyOf(["status = 'active'", mayWaitAfterError(bind)]));
  else if (status !== undefined) parts.push(`status = ${bind(status)}`);
  if (state && state.length <= MAX_STATE_SEGMENTS) {
    const paths = listPossiblePaths(state);
    parts.push(anyOf(paths.map((path) => hasKey(path, path.length - 1, bind))));
  }
  if (tagged) parts.push(anyOf(['false', ...tagged.map((item) => mayBeInState(item, bind))]));
  for (const condition of context) parts.push(mayHaveValue(condition, bind));
  return parts.join(' AND ');
}

const anyOf = (conditions: string[]) => `(${conditions.join(' OR ')})`;

const mayWaitAfterError = (bind: Bind) =>
  `status = 'waiting' AND strpos(data, ${bind(WAITS_FOR_FIX)}) > 0`;

/** Only an actor with running work can be stuck, and such an actor has no positive wake time. */
function mayBeStuck(tables: Tables, bind: Bind): string {
  const names = listShards(tables, tables.shard?.count).map(({ leaseName }) => leaseName);
  const running = `${tables.schema}.wakeups WHERE machine = ANY (${bind(names)}) AND wake_at <= 0`;
  return `id IN (SELECT id FROM ${running})`;
}

/** A missing or empty level matches, because a later version of the machine may have added it. */
function mayBeInState({ path, choices }: TaggedState, bind: Bind): string {
  const conditions = choices.map(
    (depth) =>
      `coalesce(${hasKey(path, depth, bind)} OR ${getLevel(path, depth, bind)} = '{}', true)`,
  );
  return conditions.join(' AND ') || 'true';
}

/** Uses a JSON path that finds one of the values below these names, with any levels in between. */
function mayHaveValue({ names, values }: ContextCondition, bind: Bind): string {
  const steps = names.map((name) => `.${toJsonb(name)}.**`).join('');
  const test = values.map((value) => `@ == ${toJsonb(value)}`).join(' || ');
  return `context @? ${bind(`lax $.**${steps} ? (${test})`)}`;
}

/** Selects the part of the state value below the first `depth` keys of a path. */
const getLevel = (path: readonly string[], depth: number, bind: Bind) =>
  `(value #> ${bind(path.slice(0, depth).map(toStoredText))}::text[])`;

/** Tests for a path's key at `depth`. A leaf state is a string, which `?` compares as a whole. */
const hasKey = (path: readonly string[], depth: number, bind: Bind) =>
  `${getLevel(path, depth, bind)} ? ${bind(toStoredText(path[depth] ?? ''))}`;

/** Replaces the characters that `jsonb` can't store, as the stored value did. */
const toStoredText = (text: string) => JSON.parse(toJsonb(text)) as string;

/** Returns the paths that the segments of a state name can stand for, because a key can contain dots. */
function listPossiblePaths([first = '', ...rest]: readonly string[]): string[][] {
  if (rest.length === 0) return [[first]];
  return listPossiblePaths(rest).flatMap(([next, ...others]) => [
    [first, next as string, ...others],
    [`${first}.${next}`, ...others],
  ]);
}
