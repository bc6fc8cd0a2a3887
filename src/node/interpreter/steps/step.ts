import type { AnyEventObject } from 'xstate';
import type {
  Action,
  ActionArgs,
  BuiltinAction,
  ResolveExtra,
  InterpreterScope,
  Snapshot,
} from '../../xstate/interpreter-internals.ts';

/** An action whose implementation has been looked up. */
export interface PreparedAction {
  run(step: StepContext): void;
}

/** The state of the current macrostep, and the interpreter operations that actions can call. */
export interface StepContext {
  readonly scope: InterpreterScope;
  /**
   * The snapshot under construction. Until the first change, it is the actor's previous snapshot.
   */
  readonly snapshot: Snapshot;
  /** The current event: the external event, or an event raised later in the same macrostep. */
  readonly event: AnyEventObject;
  readonly extra: ResolveExtra;
  /** Actions whose `retryResolve` must run after all entry actions of the current state. */
  readonly retries: { kind: Omit<BuiltinAction, 'type'>; resolved: unknown }[] | undefined;
  args(): ActionArgs;
  assignArgs(): object;
  /**
   * Merges an update into the context and adds the actors spawned by the assignment to `children`.
   */
  assign(update: unknown): void;
  /** Replaces the current snapshot with the one that a built-in XState action returned. */
  replaceSnapshot(snapshot: Snapshot): void;
  prepareAction(action: Action): PreparedAction;
  /** Calls an `enqueueActions` callback and returns the actions that it enqueued. */
  collect(
    collect: (args: object, params: unknown) => void,
    params: unknown,
  ): readonly PreparedAction[];
}
