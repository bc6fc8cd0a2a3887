import { type Fake, listMethodFakes } from '../../../node/runtime/fakes.ts';
import { getCurrentSandbox, type Sandbox } from './sandbox.ts';

/** Marks a patched function so that no copy of this module patches it again. */
const PATCHED = Symbol.for('maelstate.stand-in');

type AnyFunction = (...args: never[]) => unknown;

/**
 * Replaces a method with a fake, unless it is already patched. The fake gets the name and
 * properties of the original.
 *
 * @param createFake Receives the original function and returns its replacement.
 */
export function patchFunction<O extends object, N extends keyof O & string>(
  owner: O,
  name: N,
  createFake: (real: O[N]) => O[N],
): void {
  const real = owner[name] as AnyFunction | undefined;
  if (typeof real !== 'function' || PATCHED in real) return;
  const { enumerable = true, configurable = true } =
    Object.getOwnPropertyDescriptor(owner, name) ?? {};
  // The property forwards to another object, which is patched separately.
  if (!configurable) return;
  const fake = createFake(real as O[N]) as AnyFunction;
  const descriptors = Object.getOwnPropertyDescriptors(real);
  for (const [key, property] of Object.entries(descriptors)) {
    if (!Object.hasOwn(fake, key) || key === 'name' || key === 'length' || key === 'prototype') {
      Object.defineProperty(fake, key, property);
    }
  }
  for (const key of Object.getOwnPropertySymbols(real)) {
    Object.defineProperty(fake, key, Object.getOwnPropertyDescriptor(real, key) as object);
  }
  Object.defineProperty(fake, PATCHED, { value: true });
  Object.defineProperty(owner, name, {
    value: fake,
    enumerable,
    writable: true,
    configurable: true,
  });
}

/**
 * Replaces a method for node code only. All other callers get the original behavior.
 *
 * @param simulated Receives the calling node's sandbox, followed by the call's arguments.
 */
export function patchForNodeCode<O extends object>(
  owner: O,
  name: keyof O & string,
  simulated: (sandbox: Sandbox, ...args: never[]) => unknown,
): void {
  installForNodeCode(listMethodFakes(owner, { [name]: simulated }));
}

/** Installs fakes that read the calling node's sandbox. */
export function installForNodeCode(fakes: readonly Fake<Sandbox>[]): void {
  for (const { owner, name, create } of fakes)
    patchFunction(owner, name, (real) => create(real, getCurrentSandbox));
}
