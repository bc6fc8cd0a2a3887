import type { AnyStateMachine } from 'xstate';
import type { Json } from '../../node/wire/json/json-value.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import { deserializeActorState, type PersistedActor } from '../state/persisted-actor.ts';
import { getActorStatus, getStateTags } from '../state/states.ts';
import { toDisplayJson, withDisplayLimit } from '../values/display.ts';
import type { ActorDetails, ActorView } from '../api/follow-actor.ts';
import { type PersistedActorSnapshot, listDescendants } from '../state/system-actor.ts';
import { maskUrls } from '../masking/mask-text.ts';

/** A live or persisted XState snapshot. */
type Snapshot = Omit<PersistedActorSnapshot, 'sessionId' | 'children'>;

/**
 * Converts a snapshot to the JSON that clients receive.
 *
 * @param waits The reason that the actor is waiting, if it is.
 */
export function toActorView(
  machine: AnyStateMachine,
  snapshot: Snapshot,
  waits?: string,
): ActorView {
  const { value } = snapshot;
  const status = getActorStatus(machine, { status: snapshot.status, value, waits });
  const view = buildView(snapshot, status, getStateTags(machine, value));
  return status === 'waiting' && waits !== undefined ? { ...view, waits: maskUrls(waits) } : view;
}

function buildView(
  { value, context, output, error }: Snapshot,
  status: string,
  tags: readonly string[] = [],
): ActorView {
  return {
    value: value as Json,
    context: toDisplayJson(context),
    status,
    ...(tags.length > 0 && { tags }),
    ...(output !== undefined && { output: toDisplayJson(output) }),
    ...(status === 'error' && { error: getErrorMessage(error) }),
  };
}

/** Converts a stored actor to the JSON that clients receive. */
export const toStoredActorView = (
  machine: AnyStateMachine,
  { text, waits }: PersistedActor,
): ActorView => toActorView(machine, deserializeActorState(machine, text).snapshot, waits);

/** Builds the response to `GET /order/42`. */
export function toActorDetails(
  machine: AnyStateMachine,
  actor: Pick<PersistedActor, 'version' | 'beganAt' | 'changedAt' | 'waits' | 'text'>,
): ActorDetails {
  const { snapshot, timers } = deserializeActorState(machine, actor.text);
  const descendants = listDescendants(snapshot);
  const running = descendants.flatMap(([id, { began, status }]) =>
    began && status === 'active'
      ? { id, ...toTimestampField('beganAt', began.at), times: began.times }
      : [],
  );
  const machines = descendants.filter(([, { value }]) => value !== undefined);
  const children = withDisplayLimit(() =>
    machines.map(([id, child]) => ({ id, ...buildView(child, child.status) })),
  );
  return {
    version: actor.version,
    ...toActorView(machine, snapshot, actor.waits),
    ...toTimestampField('beganAt', actor.beganAt),
    ...toTimestampField('changedAt', actor.changedAt),
    ...(timers.length > 0 && {
      timers: timers.map(({ id, event, at }) => ({
        event: toDisplayJson(event?.type ?? id) as string,
        dueAt: formatTimestamp(at),
      })),
    }),
    ...(running.length > 0 && { running }),
    ...(children.length > 0 && { children }),
  };
}

const formatTimestamp = (at: number) => new Date(at).toJSON();
const toTimestampField = (name: string, at?: number) =>
  at === undefined ? {} : { [name]: formatTimestamp(at) };
