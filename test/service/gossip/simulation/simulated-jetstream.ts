/** How a server treats JetStream requests. The responses follow nats-server 2.9. */
export type JetStreamMode = 'absent' | 'denied' | 'working' | 'down' | 'electing' | 'full';

interface Stored {
  seq: number;
  subject: string;
  data: Buffer;
  hdrs: string;
}

const fail = (err_code: number, description: string) => ({ error: { err_code, description } });

/** The JetStream requests of a gossip service, for one stream. */
export class SimulatedJetStream {
  mode: JetStreamMode;
  /** The storage limit. Like a real server, it accepts one message beyond that. */
  capacity = Infinity;
  /** Called with each message that the stream stores. */
  onStore = (_subject: string, _headers: string, _data: Buffer): unknown => undefined;
  /** An injected bug. */
  acceptsEveryCheckpoint = false;
  /** The number of checkpoints that were accepted and rejected. */
  readonly checkpoints = { accepted: 0, rejected: 0 };
  /** `undefined` if the stream doesn't exist. */
  messages: Stored[] | undefined;
  /** Unset if a test has created the stream. */
  #name: string | undefined;
  #last = 0;
  #created = 0;

  constructor(mode: JetStreamMode) {
    this.mode = mode;
  }

  get bytes(): number {
    return this.messages!.reduce((sum, message) => sum + message.data.length, 0);
  }

  purge(): void {
    this.messages &&= [];
  }

  remove(): void {
    this.messages = undefined;
  }

  /** Returns the response, or `undefined` if JetStream doesn't subscribe to the subject. */
  handle(subject: string, headers: string, data: Buffer): object | 'silence' | undefined {
    const [, request, ofStream, name] = /^\$JS\.API\.(STREAM\.(.+)\.(.+)|.+)/.exec(subject) ?? [];
    const operation = ofStream ?? request;
    if (this.mode === 'absent' || !(operation || (this.messages && subject.includes('.stored.'))))
      return undefined;
    if (this.mode === 'down') return 'silence';
    if (this.mode === 'electing') {
      if (!operation) return 'silence';
      // Without a leader, a replica that is behind can respond.
      const stale = { config: {}, state: { first_seq: 0, last_seq: 0 }, cluster: { name: 'c' } };
      return ofStream === 'INFO' && this.messages ? stale : fail(10_008, 'temporarily unavailable');
    }
    if (request === 'INFO') return { limits: { max_storage: -1 } };
    if (request === 'STREAM.NAMES')
      return this.messages ? { total: 1, streams: [this.#name] } : { total: 0, streams: null };
    if (operation === 'CREATE' && !this.messages) {
      this.#name = name;
      [this.messages, this.#last] = [[], 0];
      this.#created++;
    }
    const { messages } = this;
    if (!messages || (name && this.#name && name !== this.#name))
      return fail(10_059, 'stream not found');
    if (!operation) return this.#append(messages, subject, headers, data);

    const query = JSON.parse(data.toString());
    const found = query.last_by_subj
      ? messages.findLast((message) => message.subject === query.last_by_subj)
      : query.next_by_subj
        ? messages.find((each) => each.seq >= query.seq && each.subject === query.next_by_subj)
        : messages.find(({ seq }) => seq === query.seq);
    if (operation === 'MSG.GET')
      return found
        ? { message: { ...found, data: found.data.toString('base64') } }
        : fail(10_037, 'no message found');
    if (operation === 'MSG.DELETE') {
      this.messages = messages.filter((message) => message !== found);
      return found ? { success: true } : fail(10_057, 'no message found');
    }
    if (operation === 'PURGE') {
      if (query.seq && query.keep) return fail(10_003, 'bad request');
      this.messages = messages.filter(({ seq }) => seq >= query.seq);
      return { success: true };
    }
    const subjects: Record<string, number> = {};
    for (const message of messages)
      subjects[message.subject] = (subjects[message.subject] ?? 0) + 1;
    const state = {
      first_seq: messages[0]?.seq ?? (this.#last && this.#last + 1),
      last_seq: this.#last,
      bytes: this.bytes,
      subjects,
    };
    return { created: this.#created, config: { max_bytes: -1, num_replicas: 1 }, state };
  }

  #append(messages: Stored[], subject: string, headers: string, data: Buffer): object {
    if (headers.includes('Nats-Expected-Stream'))
      return fail(10_060, 'expected stream does not match');
    if (this.mode === 'full' || (this.capacity < Infinity && this.bytes > this.capacity))
      return fail(10_023, 'insufficient resources');
    const expected = /Last-Subject-Sequence: (\d+)/.exec(headers)?.[1];
    if (expected !== undefined) {
      const last = messages.findLast((message) => message.subject === subject)?.seq ?? 0;
      const isAccepted = Number(expected) === last || this.acceptsEveryCheckpoint;
      this.checkpoints[isAccepted ? 'accepted' : 'rejected']++;
      if (!isAccepted) return fail(10_071, `wrong last sequence: ${last}`);
    }
    messages.push({ seq: ++this.#last, subject, data: Buffer.from(data), hdrs: btoa(headers) });
    this.onStore(subject, headers, data);
    return { seq: this.#last };
  }
}
