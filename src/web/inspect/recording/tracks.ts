/** A record's sequence number in a recording. It doesn't change when older records are dropped. */
export type Position = number;

/** An index of one actor's records in a recording. */
export interface ActorTrack {
  sessionId: string;
  name: string;
  /**
   * The ID of the actor's statechart, or `null` if the actor isn't a state machine or can't be
   * drawn.
   */
  chart: number | null;
  isRoot: boolean;
  /** The positions at which the actor started. */
  starts: Position[];
  snapshots: Position[];
}

/** An index of one node's actors and of the positions at which the node started and exited. */
export interface NodeTrack {
  id: string;
  /** The session ID of the node's root actor. */
  root: string;
  /** The node's actors, with the root actor first. */
  actors: ActorTrack[];
  starts: Position[];
  exits: Position[];
}

/** The positions of the records in which a message was sent and received, if they were recorded. */
export interface MessagePositions {
  sent: Position | undefined;
  received: Position | undefined;
}
