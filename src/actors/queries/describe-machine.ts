import type { AnyEventObject, AnyStateMachine } from 'xstate';
import { listClientEventTypes } from '../../node/statechart/events.ts';
import { type Chart, readChart } from '../../node/statechart/chart.ts';
import type { Samples } from '../api/machine-module.ts';
import { encodePayload } from '../values/serialization.ts';
import { getStateNodesById } from '../../node/xstate/internals.ts';

/** The description of a machine that the web console displays. */
export interface MachineDescription {
  chart: Chart;
  /** Types of events that clients can send. */
  events: string[];
  /** All tags of its states. */
  tags: string[];
}

export function describeMachine(machine: AnyStateMachine): MachineDescription {
  const states = [...getStateNodesById(machine).values()];
  return {
    chart: readChart(machine),
    events: listClientEventTypes(machine),
    tags: [...new Set(states.flatMap(({ tags }) => tags))],
  };
}

/**
 * Builds the payloads that the test harness sends: the module's sample events, plus a bare `{ type
 * }` event for every other event type.
 *
 * @returns The event types, the matching `send` payloads in the same order, and the `start`
 *   payloads.
 */
export function buildSampleRequests(
  machine: AnyStateMachine,
  samples: Samples = {},
): { types: string[]; sends: object[]; starts: object[] } {
  const { events = [], inputs = [] } = samples as { events?: AnyEventObject[]; inputs?: unknown[] };
  const bareEvents = listClientEventTypes(machine)
    .filter((type) => events.every((event) => event.type !== type))
    .map((type) => ({ type }));
  const allEvents = [...events, ...bareEvents];
  return {
    types: allEvents.map(({ type }) => type),
    sends: allEvents.map((event) => encodePayload('event', event)),
    starts: inputs.map((input) => encodePayload('input', input)),
  };
}
