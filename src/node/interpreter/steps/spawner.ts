import { type AnyActorLogic, type AnyActorRef, createActor } from 'xstate';
import { isStopped } from '../../xstate/actor-internals.ts';
import type { StepContext } from './step.ts';
import { getImplementations } from '../../xstate/interpreter-internals.ts';

interface SpawnOptions {
  id?: string;
  systemId?: string;
  syncSnapshot?: boolean;
  input?: unknown;
}

/** Implements the `spawn` argument of `assign`. One instance is reused for the actor's lifetime. */
export class Spawner {
  /** The actors spawned by the current assignment, by ID. */
  spawned: Record<string, AnyActorRef> | undefined;
  readonly #step: StepContext;

  constructor(stepContext: StepContext) {
    this.#step = stepContext;
  }

  readonly spawn = (src: unknown, options?: SpawnOptions): AnyActorRef => {
    const { scope } = this.#step;
    const actor = createActor(
      this.#resolveLogic(src) as AnyActorLogic,
      {
        id: options?.id,
        parent: scope.self,
        syncSnapshot: options?.syncSnapshot,
        input: typeof src === 'string' ? this.#resolveInput(options) : options?.input,
        src,
        systemId: options?.systemId,
      } as object,
    );
    this.spawned = { ...this.spawned, [actor.id]: actor };
    scope.defer(() => {
      if (!isStopped(actor)) actor.start();
    });
    return actor;
  };

  #resolveLogic(src: unknown): unknown {
    if (typeof src !== 'string') return src;
    const { machine } = this.#step.snapshot;
    const inline = /^xstate\.invoke\.(\d+)\.(.*)/.exec(src);
    if (inline) {
      const { invoke } = machine.getStateNodeById(inline[2] as string).config;
      return (Array.isArray(invoke) ? invoke[Number(inline[1])] : invoke).src;
    }
    const logic = getImplementations(machine).actors[src];
    if (logic) return logic;
    throw new Error(`Actor logic '${src}' not implemented in machine '${machine.id}'`);
  }

  #resolveInput(options: SpawnOptions | undefined): unknown {
    if (typeof options?.input !== 'function') return options?.input;
    const { snapshot, event, scope } = this.#step;
    return options.input({ context: snapshot.context, event, self: scope.self });
  }
}
