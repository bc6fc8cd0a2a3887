import { defineProtocol, Json, type NodeDefinition, reply, request, type View } from 'maelstate';
import type { VerifiedCluster } from 'maelstate/testing';
import { type AnyStateMachine, type AnyStateNodeConfig, setup } from 'xstate';

/** A small echo node that uses one feature of XState or maelstate. */
export interface Feature {
  /** The feature's entry in the manual's table. */
  group: string;
  /** A buggy node violates the invariant of `view` in a way that depends on the feature. */
  create(isBuggy: boolean): AnyStateMachine | NodeDefinition;
  options?: Record<string, unknown>;
  bounds?: Partial<VerifiedCluster>;
}

export const protocol = defineProtocol({
  echo: request({ echo: Json }, { echo: Json }),
  ping: request({}),
});

export const view: View<unknown> = {
  node: ({ value }) => ({ role: value === 'failed' ? value : 'running', waits: false }),
  invariant: (nodes) => (nodes.some(({ role }) => role === 'failed') ? 'a node failed' : undefined),
};

export const replyWithEcho = reply(({ event }) => ({ echo: event.body.echo })) as never;

/**
 * Creates an echo node that behaves like `running` until it enters `#failed` or receives `fail`.
 *
 * @param context Returns the initial context, in addition to the node's input.
 */
export function createEchoNode(
  running: AnyStateNodeConfig,
  context: (args: never) => object = () => ({}),
): AnyStateMachine {
  return setup({ schemas: protocol }).createMachine({
    id: 'feature',
    context: (args: { input: object }) => ({ ...args.input, ...context(args as never) }),
    initial: 'running',
    states: { running, failed: { id: 'failed' } },
    on: { echo: { actions: replyWithEcho }, ping: { actions: reply() }, fail: '.failed' },
  } as never) as unknown as AnyStateMachine;
}

/**
 * Most bugs are a counter that should wrap around but reaches this value. The counter is stored only
 * in the feature, so a model checker that overlooks the feature stops after the first tick.
 */
export const OVERFLOW = 8;

export const increment = (count: number, isBuggy: boolean) => (count + 1) % (isBuggy ? 99 : 3);

/** Returns a state that runs `actions` every 100 ms, and takes the transition `always` when it can. */
export function everyTick(actions: unknown, always?: unknown): AnyStateNodeConfig {
  const waiting = { after: { 100: { target: 'waiting', reenter: true, actions } }, always };
  return { initial: 'waiting', states: { waiting } } as AnyStateNodeConfig;
}
