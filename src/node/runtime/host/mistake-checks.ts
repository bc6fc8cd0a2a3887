import type { AnyStateMachine } from 'xstate';
import type { Log } from '../../api/log.ts';
import { machineDefinesEvent } from '../../statechart/events.ts';
import { quote } from '../../wire/quote.ts';
import type { ReturnedAction } from '../../xstate/returned-actions.ts';

/** Maximum number of warnings, because a machine can compute the types of its events. */
const MAX_WARNINGS = 100;

/** Warns once about each thing that a running machine does and that has no effect. */
export class MistakeChecks {
  readonly #machine: AnyStateMachine;
  readonly #log: Log;
  readonly #warnings = new Set<string>();
  readonly #receivedTypes = new Set<string>();

  constructor(machine: AnyStateMachine, log: Log) {
    this.#machine = machine;
    this.#log = log;
  }

  /** Checks a one-way message that the protocol accepts. Unlike a request, it gets no error reply. */
  checkReceived(type: string): void {
    if (this.#receivedTypes.has(type)) return;
    this.#receivedTypes.add(type);
    if (machineDefinesEvent(this.#machine, type)) return;
    this.#warn(
      `Message ${quote(type)} is ignored, because machine "${this.#machine.id}" has no transition for it in any state. Add it to \`on\`.`,
    );
  }

  reportUnknownEmit(type: string): void {
    this.#warn(
      `The machine emitted an event of unknown type ${quote(type)}, which is ignored. To send a message, emit an event of type "send".`,
    );
  }

  reportReturnedAction({ machineId, name, eventType, creator }: ReturnedAction): void {
    const action =
      name === undefined ? `An inline action for ${quote(eventType)}` : `Action ${quote(name)}`;
    this.#warn(
      `${action} in machine "${machineId}" returns ${creator}(…), which never runs. Use ${creator}(…) itself as the action, or use enqueueActions.`,
    );
  }

  #warn(text: string): void {
    if (this.#warnings.has(text) || this.#warnings.size >= MAX_WARNINGS) return;
    this.#warnings.add(text);
    this.#log(text, 'warning');
  }
}
