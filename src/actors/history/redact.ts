import type { AnyStateMachine } from 'xstate';
import { deserializeActorState, serializeActorState } from '../state/persisted-actor.ts';
import type { PersistedActorSnapshot } from '../state/system-actor.ts';
import { copyMembers } from '../masking/copy-members.ts';
import { REDACTED } from '../masking/mask-text.ts';

/**
 * Returns a copy of a value in which every property with one of these names is redacted, at any
 * depth.
 */
export function redactProperties<T>(value: T, names: readonly string[]): T {
  const copies = new Map<unknown, unknown>();
  const redact = (part: unknown): unknown =>
    copyMembers(part, copies, (member, key) =>
      names.includes(key as string) ? REDACTED : redact(member),
    );
  return redact(value) as T;
}

/**
 * Redacts properties in the contexts, inputs, outputs, and timers of a serialized actor. Also drops
 * its tasks, journal, and stopped actors.
 */
export function redactSerializedActor(
  machine: AnyStateMachine,
  text: string,
  names: readonly string[],
): string {
  const redact = (actor: PersistedActorSnapshot): PersistedActorSnapshot => {
    const { children = {}, ...snapshot } = actor;
    const { context, input, output } = redactProperties(snapshot, names);
    const redactedChildren = Object.entries(children).map(([id, child]) => {
      return [id, { ...child, snapshot: redact(child.snapshot) }];
    });
    return { ...snapshot, context, input, output, children: Object.fromEntries(redactedChildren) };
  };
  const { snapshot, ended: _, ...system } = deserializeActorState(machine, text);
  const timers = system.timers.map((timer) => {
    return { ...timer, ...redactProperties({ event: timer.event }, names) };
  });
  const redacted = { ...system, snapshot: redact(snapshot), timers, tasks: [], journal: undefined };
  return serializeActorState(machine, redacted, 'history');
}
