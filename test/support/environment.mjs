import asyncHooks from 'node:async_hooks';
import { runInContext } from 'node:vm';
import { TestEnvironment } from 'jest-environment-node';

/** Globals that nobody replaces. The lab has its own `Date`, timers and `performance`. */
const CONSTANT = `Array, ArrayBuffer, BigInt, Boolean, Buffer, Error, Float64Array, Int32Array, JSON, Map, Math, Number, Object,
  Promise, Reflect, RegExp, Set, String, Symbol, Uint8Array, Uint32Array, WeakMap, WeakSet`;

/** The async hooks of the current test file. Each file has its own copy of the lab, and all share Node.js's modules. */
const hooks = [];
const { createHook } = asyncHooks;
asyncHooks.createHook = (callbacks) => {
  hooks.push(createHook(callbacks));
  return hooks.at(-1);
};

/**
 * Jest's environment with faster globals. There, each use of `Math` or `Object` passes an interceptor of `node:vm` and a
 * proxy, and V8 can inline none of their functions. Constants of a script are found before globals, and pass neither.
 */
export default class Environment extends TestEnvironment {
  async setup() {
    await super.setup();
    runInContext(`const { ${CONSTANT} } = globalThis;`, this.context);
  }

  /** Else each promise of a later file would call the hooks of all before. */
  async teardown() {
    for (const hook of hooks.splice(0)) hook.disable();
    for (const name of ['worlds', 'owners']) asyncHooks[Symbol.for(`maelstate.${name}`)]?.disable();
    await super.teardown();
  }
}
