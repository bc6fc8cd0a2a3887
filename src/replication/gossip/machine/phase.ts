import { setup } from 'xstate';

/** For each event of `phase`, the fields of the node's context that record it. */
export const PHASE_FIELDS = {
  'sources.found': { isCatchingUp: true },
  'caught.up': { isCatchingUp: false },
  'handover.start': {},
  'peers.confirmed': { hasHandedOver: true },
  'disk.stalled': { isDiskStalled: true },
  'disk.synced': { isDiskStalled: false },
};

export type PhaseEvent = { type: keyof typeof PHASE_FIELDS };

/**
 * The life of a service's node. It is a child actor, because regions in the node's own machine would
 * change the `snapshot.value` that programs read. In `stalled` and `handedOver`, the node ignores its peers.
 */
export const phase = setup({ types: { events: {} as PhaseEvent } }).createMachine({
  id: 'phase',
  type: 'parallel',
  states: {
    log: {
      initial: 'catchingUp',
      states: {
        catchingUp: { on: { 'caught.up': 'serving', 'handover.start': 'handingOver' } },
        serving: { on: { 'sources.found': 'catchingUp', 'handover.start': 'handingOver' } },
        handingOver: { on: { 'peers.confirmed': 'handedOver' } },
        handedOver: {},
      },
    },
    disk: {
      initial: 'healthy',
      states: {
        healthy: { on: { 'disk.stalled': 'stalled' } },
        stalled: { on: { 'disk.synced': 'healthy' } },
      },
    },
  },
});
