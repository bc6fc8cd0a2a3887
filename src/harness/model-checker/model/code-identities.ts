import { hash } from 'node:crypto';
import type { AnyActorLogic, AnyActorRef } from 'xstate';
import { isEventDriven, readActor } from '../../../node/xstate/actor-state.ts';
import { getParentActor } from '../../../node/xstate/internals.ts';
import type { IdentifyInActor } from '../../cluster/simulated-node/actor-tracker.ts';
import {
  IncomparableValue,
  serializeState,
  StateScope,
} from '../../cluster/simulated-node/serialize-state.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';

/** For each instance of a node's module, the only value that each source text may stand for. */
const sharedCode = new WeakMap<object, Map<string, unknown>>();

/**
 * Identifies the functions, symbols, and actor logic in a node's state, and rejects every other
 * value that has no readable contents. The variables that a function captures are invisible, so a
 * function is accepted only if one of these rules shows that they don't vary:
 *
 * - An actor has had the function since it started, so it follows from the actor's input.
 * - No other function with the same source text ever appears, as for a module's own functions.
 */
export class CodeIdentities {
  readonly #shared: Map<string, unknown>;
  readonly #constants = new WeakMap<AnyActorRef, Map<unknown, unknown>>();

  /** @param module Identifies the instance of the node's module. */
  constructor(module: object) {
    this.#shared = getOrAdd(sharedCode, module, () => new Map());
  }

  /** Records the code in the current snapshot of a newly started actor as that actor's constants. */
  addConstants(actor: AnyActorRef): void {
    const { snapshot, input, parent } = readActor(actor);
    const code = findCode(snapshot);
    if (code.size === 0) return;
    // The root's input varies only with the number of starts and the disk, which are both compared.
    const origin = parent && input;
    for (const inherited of findCode(origin)) code.delete(inherited);
    const sources: string[] = [];
    const constants = new Map<unknown, unknown>();
    for (const value of code) {
      const source = hashSource(value);
      constants.set(value, [source, sources.filter((other) => other === source).length, origin]);
      sources.push(source);
    }
    this.#constants.set(actor, constants);
  }

  readonly identify: IdentifyInActor = (value, kind, owner) => {
    if (kind === 'opaque') throw new IncomparableValue(describeOpaque(value as object));
    if (kind === 'actor') {
      if (isEventDriven(value as AnyActorRef)) return undefined;
      throw new IncomparableValue(
        'a promise, callback, or observable actor. Use a machine instead',
      );
    }
    for (let actor: AnyActorRef | undefined = owner; actor; actor = getParentActor(actor)) {
      const constant = this.#constants.get(actor)?.get(value);
      if (constant) return constant;
    }
    const source = hashSource(value);
    if (getOrAdd(this.#shared, source, () => value) === value) return source;
    const noun = typeof value === 'object' ? 'actor logic' : `a ${typeof value}`;
    throw new IncomparableValue(
      `${noun} that can't be told apart from others with the same source text. ` +
        'Put it in the initial context, and store what varies as plain data',
    );
  };
}

function findCode(data: unknown): Set<unknown> {
  const code = new Set<unknown>();
  serializeState(new StateScope(data, (value, kind) => void (kind === 'code' && code.add(value))));
  return code;
}

const sourceHashes = new WeakMap<object, string>();

/** Returns a hash that is the same in every instance of the module. */
function hashSource(code: unknown): string {
  if (typeof code === 'symbol') return String(code);
  return getOrAdd(sourceHashes, code as object, () => {
    const source =
      typeof code === 'function'
        ? `${code.name} ${code}`
        : serializeState(
            new StateScope((code as AnyActorLogic).config, (part, kind) =>
              kind === 'code' ? hashSource(part) : kind,
            ),
          );
    return hash('sha1', source);
  });
}

function describeOpaque(value: object): string {
  const name = value.constructor?.name || Reflect.get(value, Symbol.toStringTag) || 'a class';
  return (
    `an instance of ${name}, whose contents are private. ` +
    'Store plain data instead, or add a toJSON method that returns all of its state'
  );
}
