import type { AnyMachineSnapshot } from 'xstate';
import type { PersistedData } from '../../node/api/events.ts';
import type { Log } from '../../node/api/log.ts';
import { MAP_STATE_FORMAT } from '../../node/storage/format.ts';
import { isMapSnapshot } from '../../node/storage/map-snapshot.ts';

/** XState holds an actor's input forever, which would include every write that the map replaces. */
export function releaseRestoredData(kept: PersistedData): void {
  kept.records = [];
  delete kept.snapshot;
}

/** Explains why a service that was built with an earlier gossip engine has failed to start. */
export function reportUnreadableFormat(log: Log, kept: PersistedData, node: AnyMachineSnapshot) {
  if (node.status !== 'error' || !isMapSnapshot(kept.snapshot)) return;
  const text = `The data directory has storage format ${MAP_STATE_FORMAT}, but this service was built with an earlier version, which can't read it. Build the service again with this version.`;
  log(text, 'error');
}
