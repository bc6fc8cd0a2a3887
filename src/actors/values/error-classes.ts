/*
 * Finds the class of a stored error, so that `instanceof`, methods, and getters work after a restart.
 *
 * A class is identified by its lineage: its own name followed by the names of its ancestors, such as
 * `Throttled<HttpError<Error`. Classes with the same lineage are told apart by the length of their source code.
 * Editing or bundling a class can change that length. If no class has the stored length, the exported one is used.
 *
 * A bundler adds a suffix such as `$1` to a name that occurs twice in a bundle, and the next bundle may differ. The
 * suffixes are therefore ignored, unless they are needed to tell two classes apart.
 */

import type { Log } from '../../node/api/log.ts';
import { isRpcError, RpcError } from '../../node/api/rpc-error.ts';
import { scanHeapOnce } from './heap-scan.ts';

/** Identifies an error class across restarts. */
export interface ErrorClassId {
  lineage: string;
  sourceLength: number;
}

const SEPARATOR = '<';

const PRIVATE_NODE_LINEAGE = /((^|<)Undici|^HTTPParser|^Abort)Error<Error$/;

/** A class of this process. The prototype is `null` if several classes have the ID. */
type KnownClass = ErrorClassId & { prototype: object | null };

/** The known classes, by their lineage without a bundler's suffixes. */
const knownClasses = new Map<string, KnownClass[]>();
/** The classes that machine modules export, by prototype. */
const exportedClasses = new Map<object, KnownClass>();
const ids = new WeakMap<object, ErrorClassId>();

/** The logs of the running services. The latest one gets the warning about a heap scan. */
const scanLogs = new Set<Log>();

const builtIns = new Map<string, object>(
  [
    Error,
    AggregateError,
    DOMException,
    EvalError,
    RangeError,
    ReferenceError,
    SyntaxError,
    TypeError,
    URIError,
  ].map(({ name, prototype }) => [name, prototype]),
);

/** Returns the prototype of a built-in error class such as `TypeError`, or else `Error.prototype`. */
export const getBuiltInErrorPrototype = (name: unknown): object =>
  builtIns.get(name as string) ?? Error.prototype;

/** Returns the ID of the class with this prototype, and remembers the class for `findErrorPrototype`. */
export function registerErrorPrototype(prototype: object): ErrorClassId {
  const id = identify(prototype);
  const known = findKnownClass(id);
  if (known) known.prototype = prototype;
  else knownClasses.set(removeSuffixes(id.lineage), [...listVariants(id), { ...id, prototype }]);
  return id;
}

/** Registers the error classes among a module's exports, so that finding an unchanged one needs no heap scan. */
export function registerExportedErrors(module: object): void {
  for (const value of Object.values(module)) {
    const prototype: unknown = typeof value === 'function' && value.prototype;
    if (prototype instanceof Error)
      exportedClasses.set(prototype, { ...registerErrorPrototype(prototype), prototype });
  }
}

/** Reports heap scans to a service's log, until the returned function is called. */
export function logHeapScans(log: Log): () => void {
  const ownLog: Log = (...args) => log(...args);
  scanLogs.add(ownLog);
  return () => void scanLogs.delete(ownLog);
}

/**
 * Returns whether an error has a class that is private to Node.js, such as the cause of a failed `fetch`. Both checks
 * are needed, because libraries use the same class names, and copy the stacks of the errors that they wrap.
 */
export function isPrivateNodeError({ lineage }: ErrorClassId, stack: unknown): boolean {
  if (typeof stack !== 'string' || !PRIVATE_NODE_LINEAGE.test(lineage)) return false;
  const [topFrame = ''] = /^ {4}at .*/m.exec(stack) ?? [];
  return /[ (]node:(?!internal\/process\/)/.test(topFrame); // Any async function can be called from there.
}

/** Returns the prototype of exactly this class, if it is known without a heap scan. */
export const getKnownErrorPrototype = (id: ErrorClassId) => findKnownClass(id)?.prototype;

/** Returns the prototype of a class. If the class is missing or ambiguous, returns its nearest known ancestor. */
export function findErrorPrototype(id: ErrorClassId, mayScan = true): object {
  const names = id.lineage.split(SEPARATOR);
  if (mayScan && !isBuiltIn(names) && !findKnownClass(id)) {
    // Even if a class with this lineage is exported, the error can belong to a library's class.
    const [name, isExported] = [getClassName(id), listExported(id).length > 0];
    registerLoadedClasses(scanHeapOnce(id.lineage, name, isExported, [...scanLogs].at(-1)));
  }
  for (; !isBuiltIn(names); names.shift()) {
    const prototype = findInLineage({ ...id, lineage: names.join(SEPARATOR) });
    if (prototype) return prototype;
  }
  return getBuiltInErrorPrototype(names[0]);
}

export const hasLineage = (prototype: object, { lineage }: ErrorClassId): boolean =>
  removeSuffixes(identify(prototype).lineage) === removeSuffixes(lineage);

/** Returns whether every process of a service knows a class, and not only one that has seen it. */
export const isDeclared = (id: ErrorClassId): boolean =>
  isBuiltIn(id.lineage.split(SEPARATOR)) || listExported(id).length > 0;

export const getClassName = ({ lineage }: ErrorClassId): string =>
  removeSuffixes(lineage.split(SEPARATOR, 1)[0] ?? '');

function findInLineage(id: ErrorClassId): object | null | undefined {
  const [exact, variants] = [getKnownErrorPrototype(id), listVariants(id)];
  if (exact || variants.length === 0) return exact;
  const sameLength = variants.filter(({ sourceLength }) => sourceLength === id.sourceLength);
  if (sameLength.length === 1 && sameLength[0]?.prototype) return sameLength[0].prototype;
  const preferred = [listExported(id), variants]
    .flatMap((list) => [list.filter(({ lineage }) => lineage === id.lineage), list])
    .find((list) => list.length > 0);
  return preferred?.length === 1 ? preferred[0]?.prototype : undefined;
}

const removeSuffixes = (lineage: string) => lineage.replaceAll(/\$\d+(?=<|$)/g, '');

/** Returns the known classes whose lineage differs from this one at most in a bundler's suffixes. */
const listVariants = ({ lineage }: ErrorClassId) => knownClasses.get(removeSuffixes(lineage)) ?? [];

const listExported = (id: ErrorClassId) =>
  [...exportedClasses].flatMap(([prototype, known]) => (hasLineage(prototype, id) ? known : []));

const findKnownClass = (id: ErrorClassId) =>
  listVariants(id).find((it) => it.lineage === id.lineage && it.sourceLength === id.sourceLength);

const isBuiltIn = (names: readonly string[]) =>
  names.length <= 2 &&
  names.every((name, index) => (index ? name === 'Error' : builtIns.has(name)));

function getOwnConstructor(prototype: object): { name: string } | undefined {
  const value = Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value;
  return typeof value === 'function' ? value : undefined;
}

function identify(prototype: object): ErrorClassId {
  const cached = ids.get(prototype);
  if (cached) return cached;
  // A built file has its own copy of `RpcError`, with different source code. `instanceof` accepts either copy.
  const isRpcErrorClass = isRpcError(prototype) && !isRpcError(Object.getPrototypeOf(prototype));
  if (isRpcErrorClass && prototype !== RpcError.prototype) return identify(RpcError.prototype);
  const classes: { name: string }[] = [];
  for (let next = prototype; next && classes.at(-1)?.name !== 'Error';) {
    const constructor = getOwnConstructor(next);
    if (constructor) classes.push(constructor);
    next = Object.getPrototypeOf(next);
  }
  const id = {
    lineage: classes.map(({ name }) => name).join(SEPARATOR),
    sourceLength: Function.prototype.toString.call(classes[0] ?? Error).length,
  };
  ids.set(prototype, id);
  return id;
}

function registerLoadedClasses(errors: readonly object[]): void {
  const classes = errors.filter(getOwnConstructor); // The others are instances.
  for (const prototype of classes.filter((other) => !findKnownClass(identify(other)))) {
    const twin = findKnownClass(identify(prototype));
    if (twin) twin.prototype = null;
    else registerErrorPrototype(prototype);
  }
}
