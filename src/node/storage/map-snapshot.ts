import type { Json } from '../wire/message.ts';

/** The only property of a gossip map's snapshot. See `src/replication/gossip/storage/snapshot.ts`. */
const KEY = 'maelstate.map';

/** A map's state is immutable. If it is iterable, that lists `entries` without building the array. */
export interface MapSnapshot {
  [KEY]: { entries: Json[]; [field: string]: Json } & Partial<Iterable<Json>>;
}

export const isMapSnapshot = (snapshot: unknown): snapshot is MapSnapshot =>
  Object.hasOwn(Object(snapshot), KEY);

/**
 * Yields the payloads of the frames that hold a map's state, which can be too large for one string or
 * for the heap. The snapshot comes last, so an incomplete file has none.
 *
 * @param maxCharacters A new frame starts after this many characters of entries.
 */
export function* splitMapSnapshot(
  { [KEY]: state }: MapSnapshot,
  incarnation: number,
  maxCharacters: number,
): Generator<string> {
  let texts: string[] = [];
  let characters = 0;
  for (const entry of Symbol.iterator in state ? (state as Iterable<Json>) : state.entries) {
    if (characters >= maxCharacters) {
      yield `{"entries":[${texts.join()}]}`;
      [texts, characters] = [[], 0];
    }
    const text = JSON.stringify(entry);
    texts.push(text);
    characters += text.length;
  }
  const { version, historyBytes, isOftenOverwritten } = state;
  const rest = {
    version,
    historyBytes,
    isOftenOverwritten,
    entries: texts.map((text) => JSON.parse(text)),
  };
  yield JSON.stringify({ incarnation, snapshot: { [KEY]: rest } });
}

/** Reverses `splitMapSnapshot`, given the last frame's snapshot and the other frames' entries. */
export function joinMapSnapshot({ [KEY]: state }: MapSnapshot, parts: readonly Json[][]): Json {
  return { [KEY]: { ...state, entries: [...parts, state.entries].flat() } };
}
