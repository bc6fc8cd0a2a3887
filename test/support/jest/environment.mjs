import asyncHooks from 'node:async_hooks';
import { runInContext } from 'node:vm';
import { TestEnvironment } from 'jest-environment-node';

/**
 * Globals that are never replaced. `Date`, timers, and `performance` are excluded, because the
 * simulator replaces them.
 */
const CONSTANT_GLOBALS = `Array, ArrayBuffer, BigInt, Boolean, Buffer, Error, Float64Array, Int32Array, JSON, Map, Math, Number, Object,
  Promise, Reflect, RegExp, Set, String, Symbol, Uint8Array, Uint32Array, WeakMap, WeakSet`;

/** The test files that download packages, which can require the host's extra certificates. */
const USES_REGISTRY = /test\/(package|site)\/[^/]*\.slow\.test\.ts$/;
const { NODE_EXTRA_CA_CERTS } = process.env;

/** The async hooks that test files created. All files share the built-in Node.js modules. */
const hooks = [];
const { createHook } = asyncHooks;
asyncHooks.createHook = (callbacks) => {
  hooks.push(createHook(callbacks));
  return hooks.at(-1);
};

/** Disables the harness's async hooks, which would otherwise slow every promise in later files. */
export function disableAsyncHooks() {
  for (const hook of hooks) hook.disable();
  for (const name of ['worlds', 'owners']) asyncHooks[Symbol.for(`maelstate.${name}`)]?.disable();
}

/**
 * The Jest Node.js environment with faster access to globals. In the default environment, every use
 * of `Math` or `Object` goes through a `node:vm` interceptor and a proxy, which prevents inlining.
 * Script-level constants shadow the globals and bypass both.
 */
export default class Environment extends TestEnvironment {
  constructor(config, context) {
    // Parsing extra certificates delays the start of every child process.
    if (NODE_EXTRA_CA_CERTS && USES_REGISTRY.test(context.testPath))
      Object.assign(process.env, { NODE_EXTRA_CA_CERTS });
    else delete process.env.NODE_EXTRA_CA_CERTS;
    super(config, context);
  }

  async setup() {
    await super.setup();
    runInContext(`const { ${CONSTANT_GLOBALS} } = globalThis;`, this.context);
  }

  async teardown() {
    disableAsyncHooks();
    hooks.length = 0;
    await super.teardown();
  }
}
