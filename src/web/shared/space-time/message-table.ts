/** A time on the run's time axis, in seconds. */
export type Seconds = number;

/** A message in a space-time diagram, with its send and arrival times. */
export interface DiagramMessage {
  id: number;
  src: string;
  dest: string;
  type: string;
  /** A short description to show instead of the type. */
  label?: string;
  /** The body as JSON, possibly truncated. */
  body: string;
  sentAt: Seconds;
  /** The arrival time of each delivered copy, in order. Empty if the message was not delivered. */
  arrivedAt: Seconds[];
  /** The reason that the message was lost, if known. */
  lostTo?: string;
  /**
   * The values in the message that the destination didn't have yet, as indexes into the report's
   * value list.
   */
  newValues?: number[];
}

interface MessageType {
  name: string;
  count: number;
  /** Whether any message of this type involves no client. */
  isBetweenNodes: boolean;
}

/**
 * The messages of a run, in send order. During a live run, the table grows as messages are sent.
 */
export class MessageTable {
  readonly list: DiagramMessage[] = [];
  /** The message types. A type's index determines its color. */
  readonly types: MessageType[] = [];
  readonly endpoints = new Set<string>();
  /** The time of the latest send or arrival. */
  end: Seconds = 0;
  /**
   * The unit of all times in the table. The step-by-step player counts steps instead of seconds.
   */
  readonly unit: 's' | 'step';

  /** @param types Message types to register first, which fixes their order and colors. */
  constructor(types: readonly string[] = [], unit: 's' | 'step' = 's') {
    this.unit = unit;
    for (const type of types) this.#getOrAddType(type);
  }

  /** Appends a message. Messages must be added in send order. */
  add(message: DiagramMessage): DiagramMessage {
    const type = this.#getOrAddType(message.type);
    type.count++;
    type.isBetweenNodes ||= !isClientMessage(message);
    this.endpoints.add(message.src).add(message.dest);
    this.end = Math.max(this.end, message.sentAt, message.arrivedAt.at(-1) ?? 0);
    this.list.push(message);
    return message;
  }

  /** Records the arrival of a message or of a duplicate. */
  recordArrival(message: DiagramMessage, time: Seconds): void {
    message.arrivedAt.push(time);
    this.end = Math.max(this.end, time);
  }

  /** Yields the messages that were in flight at any time between `from` and `to`. */
  *getInFlight(from: Seconds, to: Seconds): Generator<DiagramMessage> {
    for (const message of this.list) {
      if (message.sentAt > to) return;
      if ((message.arrivedAt.at(-1) ?? message.sentAt) >= from) yield message;
    }
  }

  /** Returns the index of a message type, or -1 if the type is unknown. */
  getTypeIndex(type: string): number {
    return this.types.findIndex(({ name }) => name === type);
  }

  #getOrAddType(name: string): MessageType {
    const existing = this.types[this.getTypeIndex(name)];
    if (existing) return existing;
    const type: MessageType = { name, count: 0, isBetweenNodes: false };
    this.types.push(type);
    return type;
  }
}

/** Returns whether a message is from or to a client. */
export function isClientMessage({ src, dest }: Pick<DiagramMessage, 'src' | 'dest'>): boolean {
  return isClientName(src) || isClientName(dest);
}

/** Returns whether a name is a Maelstrom client ID (`c0`, `c1`, and so on). */
export function isClientName(name: string): boolean {
  return /^c\d+$/.test(name);
}
