import { discardPromise } from './call-handler.ts';

/*
 * Outside of strict mode, JavaScript ignores a write to a frozen object, so a handler's request would
 * succeed without that write. Only a running function reveals its mode: V8 hides the function of a
 * stack frame that is in strict mode, and of every frame below it.
 */

type AnyFunction = (...args: any[]) => unknown;

/** Matches a function that reads an argument before its body starts, such as `(map, { key }) => …`. */
const DESTRUCTURES = /^[\w$ ]*\((?:\s*[\w$]+\s*,){0,2}\s*\{\s*[\w$]/;

/** Ends a probe that loops. */
const MAX_PROBED_USES = 100;

/** Returns the frames of an error that `getError` creates or catches. */
function getFrames(getError: () => unknown): NodeJS.CallSite[] {
  const { prepareStackTrace } = Error;
  Reflect.set(Error, 'prepareStackTrace', (_: Error, frames: NodeJS.CallSite[]) => frames);
  try {
    const { stack } = Object(getError());
    return Array.isArray(stack) ? stack : [];
  } finally {
    Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  }
}

/** Returns the frames that led to the running function `callee`. */
const getCallers = (callee: AnyFunction) =>
  getFrames(() => {
    const holder = {};
    Error.captureStackTrace?.(holder, callee);
    return holder;
  });

/** Runs a handler on empty arguments, until it uses one or fails, which exposes its frame. */
function probe(handler: AnyFunction): boolean {
  let frames: NodeJS.CallSite[] | undefined;
  let useCount = 0;
  const createTrap = <T>(result: T) =>
    function trap() {
      const callers = getCallers(trap);
      // A built-in function or a strict helper hides the handler's frame, so the probe continues.
      const isHidden = callers[1] && callers[1].getFunctionName() !== runProbe.name;
      if (isHidden && ++useCount < MAX_PROBED_USES) return result;
      throw (frames ??= callers);
    };
  const [get, has, ownKeys] = [createTrap(undefined), createTrap(false), createTrap([])];
  const argument = new Proxy({}, { get, has, ownKeys, set: has, deleteProperty: has });
  function runProbe(): unknown {
    try {
      return void discardPromise(handler(argument, argument, argument));
    } catch (error) {
      return error;
    }
  }
  const errorFrames = getFrames(runProbe);
  return (frames ?? errorFrames).some((frame) => frame.getFunction() === handler);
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
  // The top-level code of a script has no function, but it has a `this`.
  const [caller] = getCallers(define);
  const isCallerSloppy = Boolean(caller?.getFunction() ?? caller?.getThis());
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
