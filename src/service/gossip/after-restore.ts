import type { AnyMachineSnapshot } from 'xstate';
import type { NodeDefinition } from '../../node/api/define-node.ts';
import type { PersistedData } from '../../node/api/events.ts';
import type { Log } from '../../node/api/log.ts';
import { MAP_STATE_FORMAT } from '../../node/storage/format.ts';
import { isMapSnapshot } from '../../node/storage/map-snapshot.ts';

/** Returns the `onRestored` callback of a gossip service's node. */
export function createRestoreListener({ gossipProgress }: NodeDefinition, log: Log) {
  return (kept: PersistedData, { status }: AnyMachineSnapshot): void => {
    if (gossipProgress) {
      // XState holds an actor's input forever, which would include every write that the map replaces.
      kept.records = [];
      delete kept.snapshot;
    } else if (status === 'error' && isMapSnapshot(kept.snapshot)) {
      log(
        `The data directory has storage format ${MAP_STATE_FORMAT}, but this service was built with an earlier version, which can't read it. Build the service again with this version.`,
        'error',
      );
    }
  };
}
