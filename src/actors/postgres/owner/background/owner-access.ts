import type { Log } from '../../../../node/api/log.ts';
import type { ActorStorage } from '../../../backend/actor-storage.ts';
import type { HostedActorsState } from '../../../state/stored-state.ts';
import type { Tables } from '../../tables/schema.ts';
import type { ActorCounts } from '../state/actor-counts.ts';
import type { Write } from '../state/apply-writes.ts';
import type { OwnedState } from '../state/owned-state.ts';

/** The parts of `Owner` that its background tasks use. `Owner` documents the members. */
export interface OwnerAccess {
  readonly options: { tables: Tables; storage: ActorStorage; log: Log };
  readonly owned: OwnedState;
  readonly state: HostedActorsState;
  readonly counts: ActorCounts;
  readonly signal: AbortSignal;
  readonly problem: string | undefined;
  readonly length: number | undefined;
  otherShardsLength: number;
  now(): number;
  submit(write: Write): Promise<void>;
}
