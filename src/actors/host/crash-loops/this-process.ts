export const createProcessId = (): string => crypto.randomUUID().slice(0, 8);

/** What this process knows about itself. It outlives the hosts that the process runs. */
export const thisProcess = {
  /** Identifies the process in `Restart` records. A process that stalled takes a new ID. */
  id: createProcessId(),
  hostCount: 0,
  /** Whether an actor's work told the process to exit, so that its shutdown is not a deployment. */
  wasTerminatedByWork: false,
  /** The queues of the hosts that have suspects. */
  trialQueues: new Set<{ onTrial: ReadonlySet<string>; advance(): void }>(),
};
