import type { PausableTimer } from '../cluster/time/pausable-clock.ts';
import type { Finding } from '../checkers/finding.ts';
import type { Level } from '../../node/api/log.ts';
import type { Body, EndpointId, Message } from '../../node/wire/message.ts';

/** A node that a `Stepper` controls: either an in-process state machine or an external process. */
export interface StepperNode {
  readonly id: EndpointId;
  readonly isRunning: boolean;
  /** The machine's most recent state value and context, or `undefined` for an external process. */
  readonly snapshot: { value: unknown; context: unknown } | undefined;
  /** Whether a simulated node has yet to reply to `init` or to the workload's setup request. */
  readonly isSettingUp?: boolean;
  /** The pending timers, in the order in which they were set. Empty for an external process. */
  readonly timers: readonly PausableTimer[];
  /** The time until the next timer is due, or `Infinity` if no timer is known. */
  readonly nextTimerMs: number;
  /** The serialized state that determines the node's future behavior, for comparison. */
  readonly fingerprint: string;
  /** How often the node has read its clock, which the fingerprint doesn't cover. */
  readonly clockReads?: number;
  /** The node's clock in milliseconds since the Unix epoch, if it is simulated. */
  readonly now?: number | undefined;
  /** The node's disk, if it has one. Its contents survive a kill. */
  readonly disk: { erase(): void; loseUnsynced?(): void } | undefined;
  /** Calls a function of the module's view on the node's clock, if the clock is simulated. */
  observe?<T>(read: () => T): T;
  start(): void;
  deliver(src: EndpointId, body: Body): void;
  /** Advances the node's clock, even if the node isn't running. */
  advanceTime(ms: number): void;
  /** Fires a timer, even if other timers are due earlier. */
  fire(timer: PausableTimer): void;
  kill(): void;
}

/** The callbacks through which a node interacts with its `Stepper`. */
interface StepperEnvironment {
  soon(callback: () => void): void;
  send(message: Message): void;
  log(node: EndpointId, text: string, level?: Level, values?: readonly unknown[]): void;
  /** Called when the node stops without being killed. */
  stopped(node: EndpointId, finding: Finding): void;
}

/** Creates a node without starting it. `seed` determines the node's random numbers. */
export type CreateNode = (
  id: EndpointId,
  seed: number,
  environment: StepperEnvironment,
) => StepperNode;
