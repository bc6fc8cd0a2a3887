import { callHandler, discardPromise } from './call-handler.ts';

/*
 * Outside of strict mode, JavaScript ignores a write to a frozen object, so a handler's request would
 * succeed without that write. Only a running function reveals its mode: V8 hides the function of a
 * stack frame that is in strict mode, and of every frame below it.
 */

type AnyFunction = (...args: any[]) => unknown;

/** Matches a function that reads an argument before its body starts, such as `(map, { key }) => …`. */
const DESTRUCTURES = /^[\w$ ]*\((?:\s*[\w$]+\s*,){0,2}\s*\{\s*[\w$]/;

/** Lists the functions that led to the running function `callee`, up to the first one in strict mode. */
function listSloppyCallers(callee: AnyFunction): unknown[] {
  const { prepareStackTrace } = Error;
  const holder: { stack?: unknown } = {};
  // The top-level code of a script has no function, but it has a `this`.
  const list = (_: Error, frames: NodeJS.CallSite[]) => {
    const callers = frames.map((frame) => frame.getFunction() ?? frame.getThis());
    // An asynchronous frame, such as that of `Promise.all`, is visible below a strict one.
    return callers.slice(
      0,
      [...callers, undefined].findIndex((caller) => !caller),
    );
  };
  Reflect.set(Error, 'prepareStackTrace', list);
  Error.captureStackTrace?.(holder, callee);
  const { stack } = holder;
  Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  return Array.isArray(stack) ? stack : [];
}

/** Runs a handler until it first uses an argument, and returns whether that revealed sloppy mode. */
function probe(handler: AnyFunction): boolean {
  let callers: unknown[] = [];
  const trap = () => {
    callers = listSloppyCallers(trap);
    throw callers;
  };
  const traps = { get: trap, set: trap, has: trap, ownKeys: trap, deleteProperty: trap };
  const argument = new Proxy({}, traps);
  callHandler('', () => discardPromise(handler(argument, argument, argument)));
  return callers.includes(handler);
}

/** Returns `undefined` if finding out would run the handler's body. */
function isSloppy(handler: AnyFunction): boolean | undefined {
  if (Object.hasOwn(handler, 'caller')) return true;
  return DESTRUCTURES.test(Function.prototype.toString.call(handler)) ? probe(handler) : undefined;
}

const createError = (type: string) =>
  new TypeError(
    `The ${type} handler must be in JavaScript's strict mode, or a write to a frozen object is silently lost. ` +
      "Add 'use strict' to the top of its file, and of the file that defines the service. " +
      "If you bundle the application as CommonJS, write an ES module instead, or add 'use strict' as the bundler's banner. " +
      'If a package creates the handler, call it from a function of your own.',
  );

/**
 * Checks a service's handlers without running them. If a handler doesn't reveal its mode, the mode of
 * the code that defines the service counts.
 *
 * @param define The running function that the application has called.
 * @throws TypeError if a handler isn't in strict mode.
 */
export function requireStrictMode(handlers: object, define: AnyFunction): void {
  const isCallerSloppy = listSloppyCallers(define).length > 0;
  for (const [type, handler] of Object.entries(handlers))
    if (typeof handler === 'function' && (isSloppy(handler) ?? isCallerSloppy))
      throw createError(type);
}

const probedErrors = new WeakMap<AnyFunction, TypeError | undefined>();

/**
 * Returns an error if a handler that `requireStrictMode` has accepted isn't in strict mode. The first
 * call can run the start of the handler, so wait until a request would run it anyway.
 */
export function probeStrictMode(
  handler: AnyFunction | undefined,
  type: string,
): TypeError | undefined {
  if (handler && !probedErrors.has(handler))
    probedErrors.set(handler, probe(handler) ? createError(type) : undefined);
  return handler && probedErrors.get(handler);
}
