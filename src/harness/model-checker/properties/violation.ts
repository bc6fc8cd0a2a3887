/** A violation that the search suspects or that a replay shows. */
export interface Violation {
  /**
   * - `node`: a node stopped, violated an invariant, failed its setup, or sent a malformed reply.
   * - `history`: the workload's checker rejects the clients' history, or a final read failed.
   * - `deadlock`: a client or node waits, and no step is possible.
   * - `wait`: a client or node still waits after a long run without faults.
   * - `loop`: nodes keep replying to each other.
   */
  kind: 'node' | 'history' | 'deadlock' | 'wait' | 'loop';
  text: string;
  /** Whether it appears only if timers fire when they are due. See `FinalReadChecker`. */
  needsDueTimes?: boolean;
}
