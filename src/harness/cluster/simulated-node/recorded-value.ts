import { hasPrivateFields } from './serialize-state.ts';

/*
 * Records a value's contents, so that later updates in place can be detected and undone. Primitive
 * values and frozen records can't change, so they are their own recording.
 */

type Kind = 'array' | 'typed array' | 'set' | 'map' | 'date' | 'object' | 'opaque';

/** An object and its contents at one time. */
class RecordedObject {
  readonly source: object;
  readonly kind: Kind;
  /** The property names, if the kind is `object`. */
  readonly names: readonly string[];
  /** The recordings of the items or properties. A map's keys and values alternate. */
  readonly parts: unknown[];
  /** Whether the object or one of its parts may have state that the recording doesn't cover. */
  hasHiddenState: boolean;

  /** Reads the object's parts without recording them. */
  constructor(source: object, kind = getKind(source)) {
    this.source = source;
    this.kind = kind;
    this.names = kind === 'object' ? Object.keys(source) : NONE;
    this.parts = listParts(source, kind, this.names);
    this.hasHiddenState = kind === 'opaque' || (kind === 'object' && !isPlain(source));
  }
}

const NONE: readonly never[] = [];

/** @param previous An earlier recording of a similar value, which only makes the call faster. */
export function recordValue(value: unknown, previous?: unknown, ancestors: object[] = []): unknown {
  if (!isObject(value)) return value;
  if (ancestors.includes(value)) return new RecordedObject(value, 'opaque');
  if (isFrozenRecord(value)) return value;
  const recorded = new RecordedObject(value);
  const { parts } = recorded;
  const oldParts = previous instanceof RecordedObject ? previous.parts : NONE;
  ancestors.push(value);
  for (let index = 0; index < parts.length; index++) {
    if (parts[index] === oldParts[index]) continue;
    parts[index] = recordValue(parts[index], oldParts[index], ancestors);
    recorded.hasHiddenState ||= hasHiddenState(parts[index]);
  }
  ancestors.pop();
  return recorded;
}

/** Returns whether a value can change while its recordings stay equal. */
export function hasHiddenState(recording: unknown): boolean {
  return recording instanceof RecordedObject && recording.hasHiddenState;
}

/** Compares two recordings by value. Objects with private contents are compared by identity. */
export function areRecordingsEqual(first: unknown, second: unknown): boolean {
  if (!isObject(first) || !isObject(second)) return Object.is(first, second);
  const a = first instanceof RecordedObject ? first : new RecordedObject(first);
  const b = second instanceof RecordedObject ? second : new RecordedObject(second);
  if (a.kind === 'opaque' || b.kind === 'opaque') return a.source === b.source;
  if (Object.getPrototypeOf(a.source) !== Object.getPrototypeOf(b.source)) return false;
  if (a.parts.length !== b.parts.length) return false;
  for (let index = a.parts.length - 1; index >= 0; index--) {
    const position = a.kind === 'object' ? findName(b.names, a.names[index]!, index) : index;
    if (position === -1) return false;
    const part = a.parts[index];
    if (part !== b.parts[position] && !areRecordingsEqual(part, b.parts[position])) return false;
  }
  return true;
}

/**
 * Returns the value as it was recorded. Each object that is unchanged is the original, so
 * comparisons by identity work. An object that has been updated in place is replaced with a copy.
 */
export function restoreValue(recording: unknown): unknown {
  if (!(recording instanceof RecordedObject)) return recording;
  const { source, kind, names, parts } = recording;
  if (kind === 'opaque') return source;
  const current = new RecordedObject(source, kind);
  const restored = current.parts;
  let isSame =
    restored.length === parts.length && names.every((name, index) => name === current.names[index]);
  for (let index = 0; index < parts.length; index++) {
    if (index < restored.length && restored[index] === parts[index]) continue;
    const part = restoreValue(parts[index]);
    isSame &&= Object.is(part, restored[index]);
    restored[index] = part;
  }
  return isSame ? source : createCopy(recording, restored.slice(0, parts.length));
}

function getKind(value: object): Kind {
  if (Array.isArray(value)) return 'array';
  if (ArrayBuffer.isView(value) && 'length' in value) return 'typed array';
  // The tag also identifies built-in objects of another realm, such as a test runner's sandbox.
  const tag = Object.prototype.toString.call(value);
  if (tag === '[object Set]') return 'set';
  if (tag === '[object Map]') return 'map';
  if (tag === '[object Date]') return 'date';
  const prototype = Object.getPrototypeOf(value) as object | null;
  const isReadable = tag === '[object Object]' && !(prototype && hasPrivateFields(prototype));
  return isReadable ? 'object' : 'opaque';
}

function listParts(source: object, kind: Kind, names: readonly string[]): unknown[] {
  if (kind === 'object') return names.map((name) => (source as Record<string, unknown>)[name]);
  if (kind === 'map') return [...(source as Map<unknown, unknown>)].flat();
  if (kind === 'date') return [Number(source)];
  return kind === 'opaque' ? [] : [...(source as Iterable<unknown>)];
}

function createCopy({ source, kind, names }: RecordedObject, parts: unknown[]): unknown {
  if (kind === 'array') return parts;
  if (kind === 'typed array')
    return (source.constructor as Uint8ArrayConstructor).from(parts as []);
  if (kind === 'set') return new Set(parts);
  if (kind === 'date') return new Date(parts[0] as number);
  if (kind === 'map')
    return new Map(parts.flatMap((key, index) => (index % 2 ? [] : [[key, parts[index + 1]]])));
  const copy = Object.fromEntries(names.map((name, index) => [name, parts[index]]));
  return Object.setPrototypeOf(copy, Object.getPrototypeOf(source) as object | null);
}

const findName = (names: readonly string[], name: string, likelyIndex: number) =>
  names[likelyIndex] === name ? likelyIndex : names.indexOf(name);

const isObject = (value: unknown): value is object =>
  (typeof value === 'object' && value !== null) || typeof value === 'function';

/** Returns whether an object isn't an instance of a class. */
function isPlain(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return !prototype || !Object.getPrototypeOf(prototype);
}

/** Returns whether a plain object is frozen and holds only primitive values. */
function isFrozenRecord(value: object): boolean {
  return (
    Object.isFrozen(value) &&
    typeof value === 'object' &&
    isPlain(value) &&
    Object.values(Object.getOwnPropertyDescriptors(value)).every(
      (property) => !property.get && !isObject(property.value),
    )
  );
}
