import { isErrorEvent } from '../../node/statechart/events.ts';
import { getTextFormat, pack, TAGGED_JSON_PREFIX, unpack } from '../values/serialization.ts';
import { Tagged } from '../values/encoder.ts';
import { isError, isObject, isPlainObject } from '../values/properties.ts';
import { collectParts, copyMembers } from './copy-members.ts';
import {
  CREDENTIAL_SUFFIX,
  maskCredentials,
  maskText,
  REDACTED,
  toAlternatives,
} from './mask-text.ts';
import { isUrl, maskUrl } from './mask-url.ts';
import { summarizeError } from './summarize-error.ts';

/*
 * The error of an HTTP client refers to its request, including the credentials. This module summarizes
 * and masks the errors that are recorded without the machine asking for it. It works on serialized
 * text, because the running machine must keep seeing the original error.
 */

/** Matches the status of a failed actor, but not a key named `error`. */
const FAILED_STATUS = /"error"[,\]}]/;

/** Tasks and history entries have events, which can hold an error. */
const EVENTS_KEY = /"(?:exec|events)":/;
const ERROR_IN_EVENT = /"Error"|"xstate\.error\./;

/** Returns `false` if a serialized event certainly holds no error, without parsing it. */
export const mayHoldError = (text: string): boolean => ERROR_IN_EVENT.test(text);

/** The types that `serializeActorState` adds. They pass through unchanged. */
const REFERENCE_TYPES = ['Actor', 'Place', 'Snapshot'];

/** The parts of an actor's snapshot that can hold an error. */
interface StoredSnapshot {
  context?: unknown;
  error?: unknown;
  children?: Record<string, { snapshot?: StoredSnapshot }>;
}

/** The parts of a serialized actor, or of the events of a history entry, that can hold a recorded error. */
interface StoredValue {
  snapshot?: StoredSnapshot;
  ended?: Map<string, { snapshot?: StoredSnapshot | Tagged }>;
  tasks?: { args: { context?: unknown; event: unknown }; params: unknown }[];
  events?: unknown[];
}

/**
 * Summarizes and masks the errors in serialized history events, failed actors, and the arguments of
 * pending actions. Contexts, inputs, outputs, and timers belong to the machine and stay unchanged.
 */
export function maskRecordedErrors(text: string, names: readonly string[] = []): string {
  // This runs for every step, and most steps have no error.
  if (!FAILED_STATUS.test(text) && !(mayHoldError(text) && EVENTS_KEY.test(text))) return text;
  const format = getTextFormat(text);
  const stored: StoredValue = format === 'packed' ? unpackWithReferences(text) : JSON.parse(text);
  const masker = new ErrorMasker(names);
  // The machine reads these errors again after a restart, and may need a link in one of them.
  const linkKeeper = new ErrorMasker(names, maskCredentials);
  const snapshotMasker = stored.snapshot?.error === undefined ? linkKeeper : masker;
  const maskSnapshot = (part: StoredSnapshot | Tagged | undefined) => {
    const snapshot = (part instanceof Tagged ? part.payload : part) as StoredSnapshot | undefined;
    if (snapshot?.error !== undefined) snapshot.error = snapshotMasker.recordError(snapshot.error);
    for (const child of Object.values(snapshot?.children ?? {})) maskSnapshot(child?.snapshot);
  };
  maskSnapshot(stored.snapshot);
  for (const { snapshot } of stored.ended?.values() ?? []) maskSnapshot(snapshot);
  for (const task of stored.tasks ?? []) {
    const contexts = [task.args.context, stored.snapshot?.context];
    task.args.event = linkKeeper.maskNestedErrors(task.args.event, contexts);
    task.params &&= linkKeeper.maskNestedErrors(task.params, contexts);
  }
  stored.events &&= stored.events.map((event) => masker.maskNestedErrors(event));
  if (masker.revision + linkKeeper.revision === 0) return text;
  if (format === 'packed') return packWithReferences(stored);
  return (format === 'tagged' ? TAGGED_JSON_PREFIX : '') + JSON.stringify(stored);
}

/** Returns a value in which the errors are replaced with masked summaries. */
export const maskNestedErrors = <T>(value: T, names: readonly string[]): T =>
  new ErrorMasker(names).maskNestedErrors(value) as T;

function unpackWithReferences(text: string): StoredValue {
  // In a cycle, `devalue` revives the same payload several times.
  const references = new Map<unknown, Tagged>();
  const revive = (type: string) => (payload: unknown) => {
    if (!references.has(payload)) references.set(payload, new Tagged(type, payload));
    return references.get(payload);
  };
  return unpack(text, Object.fromEntries(REFERENCE_TYPES.map((type) => [type, revive(type)])));
}

function packWithReferences(value: StoredValue): string {
  const reduce = (type: string) => (part: unknown) =>
    part instanceof Tagged && part.type === type && part.payload;
  const reducers = Object.fromEntries(REFERENCE_TYPES.map((type) => [type, reduce(type)]));
  // A masked copy shares nothing with the context, so it can be nested more deeply than the original.
  return pack(value, reducers, { isBestEffort: () => true });
}

/** Recognizes the `auth` option of axios. An API's response can use that name too. */
function hasBasicCredentials(options: unknown): boolean {
  if (!isPlainObject(options)) return false;
  const { auth } = options;
  return ('url' in options || 'baseURL' in options) && isPlainObject(auth) && 'username' in auth;
}

/** Shorter strings, such as property names, are cheap to search and must not evict a long one. */
const MIN_CACHED_LENGTH = 100;

/**
 * Caches the result for the last long string, which an error that is small in storage can repeat many
 * times. A `Map` of all strings would take quadratic time, because V8 hashes very long ones by length.
 */
function memoizeLast<T>(search: (text: string) => T): (text: string) => T {
  let last: { text: string; result: T } | undefined;
  return (text) => {
    if (text.length < MIN_CACHED_LENGTH) return search(text);
    if (last?.text !== text) last = { text, result: search(text) };
    return last.result;
  };
}

/**
 * Copies deserialized errors. The originals are never modified, because a context can share them.
 * No method throws: a value that can't be copied, for example because of its depth, is hidden.
 */
export class ErrorMasker {
  /** Increases whenever a result may differ from its input. Compare it before and after a call. */
  revision = 0;
  readonly #maskText: (text: string) => string;
  readonly #isSecretName: (name: string) => boolean;
  /** The masked copy of each part of an error, so that the part is also masked where it occurs alone. */
  readonly #masked = new Map<unknown, unknown>();

  constructor(names: readonly string[], mask = maskText) {
    const listed = names.length > 0 ? `|${toAlternatives(names)}` : '';
    const secretName = new RegExp(`^(?:[\\w-]*(?:${CREDENTIAL_SUFFIX})${listed})$`, 'i');
    this.#isSecretName = memoizeLast((name) => secretName.test(name));
    this.#maskText = memoizeLast((text) => mask(text, names));
  }

  /**
   * Returns `value` itself if it holds nothing to mask.
   *
   * @param context is stored unmasked next to `value`, so its errors and strings stay unchanged
   */
  maskNestedErrors(value: unknown, context?: unknown): unknown {
    const { revision } = this;
    const copies = new Map<unknown, unknown>();
    let contextParts: Set<unknown> | undefined;
    const isInContext = (part: unknown) => (contextParts ??= collectParts([context])).has(part);
    // An event can itself be an error, and needs its type.
    const record = (error: unknown) =>
      isObject(error) && isInContext(error)
        ? error
        : this.recordError(error, error === value ? ['type'] : []);
    const visit = (part: unknown): unknown => {
      if (isError(part)) return record(part);
      if (this.#masked.has(part))
        return typeof part === 'string' && isInContext(part) ? part : this.maskError(part);
      // A promise can reject with any value.
      const holdsError =
        isPlainObject(part) && typeof part['type'] === 'string' && isErrorEvent(part['type']);
      return copyMembers(part, copies, (member, key) =>
        holdsError && key === 'error' ? record(member) : visit(member),
      );
    };
    try {
      const copy = visit(value);
      return this.revision === revision ? value : copy;
    } catch {
      this.revision++;
      const { type } = value as { type?: unknown };
      return typeof type === 'string' ? { type } : REDACTED; // An event needs its type.
    }
  }

  /** Returns a masked summary of a thrown value. See `summarizeError`. */
  recordError(error: unknown, extraKeys?: readonly string[]): unknown {
    // The omitted parts are masked too, because the parameters of an action can hold them.
    const masked = this.maskError(error);
    if (!isObject(error)) return masked;
    this.revision++;
    try {
      const summary = this.maskError(summarizeError(error, extraKeys));
      this.#masked.set(error, summary);
      return summary;
    } catch {
      return REDACTED;
    }
  }

  /** Returns a masked copy of a thrown value, or of a part of one. */
  maskError(error: unknown): unknown {
    try {
      return this.#maskPart(error);
    } catch {
      return this.#replace(error, REDACTED);
    }
  }

  #maskPart(part: unknown): unknown {
    if (typeof part === 'string') {
      const masked = this.#maskText(part);
      if (masked !== part) this.#masked.set(part, masked);
      return this.#replace(part, masked);
    }
    if (part instanceof Uint8Array) {
      const raw = Buffer.from(part).toString('latin1');
      const masked = this.#maskPart(raw) as string;
      return masked === raw ? part : Buffer.from(masked, 'latin1');
    }
    if (isUrl(part)) {
      const masked = this.#masked.get(part) ?? maskUrl(part);
      if (String(masked) === String(part)) return part;
      this.#masked.set(part, masked);
      this.revision++;
      return masked;
    }
    // An earlier occurrence may have been masked, so the value that holds this one must be replaced too.
    if (this.revision > 0 && this.#masked.has(part)) this.revision++;
    return copyMembers(part, this.#masked, (member, key) =>
      member !== undefined && this.#isSecret(part, key)
        ? this.#replace(member, REDACTED)
        : this.#maskPart(member),
    );
  }

  /** Headers can be properties, map entries, a list such as `rawHeaders`, or objects with a `name` and a `value`. */
  #isSecret(owner: unknown, key: unknown): boolean {
    const isSecretName = (name: unknown) => typeof name === 'string' && this.#isSecretName(name);
    if (isSecretName(key) || (key === 'auth' && hasBasicCredentials(owner))) return true;
    if (Array.isArray(owner)) return Number(key) % 2 === 1 && isSecretName(owner[Number(key) - 1]);
    return key === 'value' && isPlainObject(owner) && isSecretName(owner['name'] ?? owner['key']);
  }

  #replace(value: unknown, replacement: string): string {
    if (value !== replacement) this.revision++;
    return replacement;
  }
}
