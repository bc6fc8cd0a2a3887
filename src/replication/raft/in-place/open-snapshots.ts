import { type Json, jsonPieces } from 'maelstate';
import { setGetListener } from '../../collections/versioned-map.ts';
import { isRecord, SavedMap } from '../service/state-serialization.ts';
import { hasToJson } from '../service/value-types.ts';
import { estimateJsonLength } from '../state/estimate-json-length.ts';

/*
 * A snapshot is written in pieces while the node applies later entries. If a handler modifies the
 * state in place, the snapshot would include that change, and replaying the log would repeat it.
 * The parts that a handler can reach are therefore serialized before the handler sees them: the plain
 * data before any entry is applied, and an entry of a map when `VersionedMap.get` returns it.
 *
 * This work blocks the event loop, so it has limits, beyond which a snapshot is unprotected.
 */

/** The most plain data that a snapshot serializes in one call, in characters. */
const MAX_PLAIN_LENGTH = 1_000_000;

/** The most that one batch of log entries serializes early for all snapshots, in characters. */
const MAX_BATCH_LENGTH = 4_000_000;

/** Each lookup checks every open snapshot, and frequent erasures abandon snapshots quickly. */
const MAX_OPEN_SNAPSHOTS = 16;

const openSnapshots = new Set<OpenSnapshot>();

/** Nothing reports that a snapshot was abandoned, so it stays open until it is garbage collected. */
const finalizer = new FinalizationRegistry<OpenSnapshot>((snapshot) => snapshot.close());

/** The service state in a snapshot that hasn't been completely written. */
export class OpenSnapshot {
  readonly maps: readonly SavedMap[];
  #saved: Json;
  #hasPreservedPlainData = false;
  #isBeingWritten = false;

  /** @param saved The result of the service's `save`. */
  constructor(saved: Json) {
    this.#saved = saved;
    const parts: unknown[] = isRecord(saved) && !hasToJson(saved) ? Object.values(saved) : [saved];
    this.maps = parts.filter(isSavedMap);
  }

  /** Protects the snapshot until `close` is called or `owner` is garbage collected. */
  open(owner: object): void {
    if (openSnapshots.size === MAX_OPEN_SNAPSHOTS) {
      // A snapshot that is still waiting to be written has probably been replaced by a newer one.
      const snapshots = [...openSnapshots];
      (snapshots.find((snapshot) => !snapshot.#isBeingWritten) ?? snapshots[0])?.close();
    }
    openSnapshots.add(this);
    finalizer.register(owner, this, this);
  }

  close(): void {
    openSnapshots.delete(this);
    finalizer.unregister(this);
  }

  /** Returns the value to pass to `jsonPieces`. */
  startWriting(): Json {
    this.#isBeingWritten = true;
    this.preservePlainData();
    return this.#saved;
  }

  preservePlainData(): void {
    const saved = this.#saved;
    if (this.#hasPreservedPlainData || isSavedMap(saved)) return;
    this.#hasPreservedPlainData = true;
    try {
      this.#saved = this.maps.length > 0 ? serializeBesideMaps(saved) : serializeIfSmall(saved);
    } catch {
      // Writing the snapshot reports this error.
    }
  }
}

const isSavedMap = (value: unknown) => value instanceof SavedMap;

const isSmall = (value: unknown) => estimateJsonLength(value) <= MAX_PLAIN_LENGTH;

const serializeIfSmall = (saved: Json) => (isSmall(saved) ? serializeNow(saved) : saved);

function serializeBesideMaps(saved: Json): Json {
  const properties = Object.entries(saved as object).filter(([, value]) => !isSavedMap(value));
  if (!isSmall(properties)) return saved;
  const serialized = properties.map(([name, value]) => [name, serializeNow(value)]);
  return { ...(saved as object), ...Object.fromEntries(serialized) };
}

/** Returns an object whose JSON form is the current one of `value`. */
function serializeNow(value: Json): Json {
  const text = [...jsonPieces(value)].join('');
  if (text === '') return value; // JSON omits values such as functions.
  return { toJsonPieces: () => [text], toJSON: () => JSON.parse(text) } as unknown as Json;
}

/** Calls a function that applies log entries, and keeps its changes out of the open snapshots. */
export function protectOpenSnapshots(applyEntries: () => void): void {
  if (openSnapshots.size === 0) return applyEntries();
  const snapshots = [...openSnapshots];
  for (const snapshot of snapshots) snapshot.preservePlainData();
  const maps = snapshots.flatMap((snapshot) => snapshot.maps);
  let remaining = MAX_BATCH_LENGTH;
  const preserveEntry = (key: string | number, value: unknown) => {
    if (typeof value !== 'object' || value === null) return;
    setGetListener(undefined); // `preserve` looks up the key too.
    for (const map of maps) if (remaining > 0) remaining -= 1 + map.preserve(key, value);
    if (remaining > 0) setGetListener(preserveEntry);
  };
  setGetListener(preserveEntry);
  try {
    applyEntries();
  } finally {
    setGetListener(undefined);
  }
}
