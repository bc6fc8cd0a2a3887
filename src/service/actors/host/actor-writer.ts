import type { DeliveryUpdates, PersistedChange } from '../stored-state.ts';
import type { PersistedActor } from '../system/persisted-actor.ts';
import type { IdempotencyRecord } from './idempotency.ts';

/**
 * A back end's one write operation, named after the actor store's `keep` command. It commits its
 * arguments atomically, and rejects if ownership was lost. Hosts use it through `ActorWriter`.
 */
export type Keep = (
  change?: PersistedChange,
  unhandled?: IdempotencyRecord,
  deliveries?: DeliveryUpdates,
) => Promise<unknown>;

/** The results of one step of an actor. */
interface StepWrite {
  /** Absent if the actor didn't change. */
  change?: PersistedChange | undefined;
  /** The idempotency record of an event that no transition handled. */
  unhandled?: IdempotencyRecord | undefined;
  deliveries?: DeliveryUpdates | undefined;
}

/** The writes of an `ActorHost`. Each one is atomic, and rejects if ownership was lost. */
export interface ActorWriter {
  /** Writes nothing. A response that is based on cached state must wait for it. */
  confirmOwnership(): Promise<unknown>;
  commitStep(step: StepWrite): Promise<unknown>;
  /** Stores an actor's record without running the actor. */
  replaceActor(id: string, actor: PersistedActor): Promise<unknown>;
  deleteActor(id: string, record?: IdempotencyRecord): Promise<unknown>;
  recordDeliveries(updates: DeliveryUpdates): Promise<unknown>;
}

export function createActorWriter(keep: Keep): ActorWriter {
  return {
    confirmOwnership: () => keep(),
    commitStep: ({ change, unhandled, deliveries }) => keep(change, unhandled, deliveries),
    replaceActor: (id, actor) => keep({ id, actor }),
    deleteActor: (id, record) => keep({ id, ...record }),
    recordDeliveries: (updates) => keep(undefined, undefined, updates),
  };
}
