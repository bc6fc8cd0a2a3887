import type { AnyActor, AnyActorRef } from 'xstate';
import { getActorSourceName } from '../../../node/runtime/host/describe-failure.ts';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import type { Finding } from '../../checkers/finding.ts';
import { createNodeViolation } from '../network/protocol-warnings.ts';

/** Maps prefixes of Node.js async resource types to descriptions for error messages. */
const RESOURCE_DESCRIPTIONS = [
  ['Timeout', 'a real timer'],
  ['Immediate', 'setImmediate'],
  ['FSREQPROMISE', 'file I/O'],
  ['FILEHANDLE', 'file I/O'],
  ['TCP', 'network I/O'],
  ['UDP', 'network I/O'],
  ['GETADDRINFO', 'network I/O'],
  ['QUERYWRAP', 'network I/O'],
  ['PROCESS', 'a child process'],
  ['WORKER', 'a worker thread'],
] as const;

/** Describes a Node.js async resource type, or returns `undefined` if the resource is harmless. */
export const describeAsyncResource = (kind: string): string | undefined =>
  RESOURCE_DESCRIPTIONS.find(([prefix]) => kind.startsWith(prefix))?.[1];

/** More real work that a durable actor may wait for. It never fails a test. */
const OTHER_RESOURCES = /^(FSREQCALLBACK|HTTPCLIENTREQUEST|PIPECONNECT|PBKDF2|SCRYPT|ZLIB)/;

/**
 * Fails the test when a simulated node's actor waits for a real timer or real I/O, which never
 * completes in simulated time. Microtasks and simulated timers are allowed.
 */
export class RealIoDetector {
  /** Describes the latest real work that the node started, even if no tracked actor waits for it. */
  lastResource: string | undefined;
  readonly #node: EndpointId;
  readonly #onFailure: (finding: Finding) => void;
  readonly #actors = new Set<AnyActorRef>();

  constructor(node: EndpointId, onFailure: (finding: Finding) => void) {
    this.#node = node;
    this.#onFailure = onFailure;
  }

  /**
   * Tracks the node's running actors, other than state machines. Call it before an actor starts and
   * after it stops.
   */
  readonly trackActor = (actor: AnyActorRef, isRunning: boolean): void => {
    if (!isRunning) this.#actors.delete(actor);
    else if (!isStateMachine((actor as unknown as AnyActor).logic)) this.#actors.add(actor);
  };

  /**
   * Reports real asynchronous work that the node started. `kind` is the Node.js async resource
   * type.
   */
  readonly reportAsyncResource = (kind: string): void => {
    const resource = describeAsyncResource(kind);
    if (resource || OTHER_RESOURCES.test(kind)) this.lastResource = resource ?? 'real I/O';
    const actor = [...this.#actors].at(-1);
    if (!resource || !actor) return; // The resource is harmless, or no actor can be waiting for it.
    this.#onFailure(
      createNodeViolation(
        'broken rule',
        this.#node,
        `waits for ${resource} in actor ${getActorSourceName(actor)}, which never completes in simulated time`,
        'The simulator supports timers, actors, nodes, and services, but not files, sockets, or ' +
          'child processes. Run without --simulate to test the nodes as real processes.',
      ),
    );
  };
}
