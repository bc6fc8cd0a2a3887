/** How a server treats JetStream requests. The responses follow nats-server 2.9. */
export type JetStreamMode = 'absent' | 'denied' | 'working' | 'down' | 'full';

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
  /** An injected bug. */
  acceptsEveryCheckpoint = false;
  /** The number of checkpoints that were accepted and rejected. */
  readonly checkpoints = { accepted: 0, rejected: 0 };
  /** `undefined` if the stream doesn't exist. */
  messages: Stored[] | undefined;
  #last = 0;
  #created = 0;

  constructor(mode: JetStreamMode) {
    this.mode = mode;
  }

  purge(): void {
    this.messages &&= [];
  }

  remove(): void {
    this.messages = undefined;
  }

  /** Returns the response, or `undefined` if JetStream doesn't subscribe to the subject. */
  handle(subject: string, headers: string, data: Buffer): object | 'silence' | undefined {
    const operation = /^\$JS\.API\.STREAM\.(.+)\./.exec(subject)?.[1];
    if (this.mode === 'absent' || !(operation || (this.messages && subject.includes('.stored.'))))
      return undefined;
    if (this.mode === 'down') return 'silence';
    if (operation === 'CREATE' && !this.messages) {
      [this.messages, this.#last] = [[], 0];
      this.#created++;
    }
    const { messages } = this;
    if (!messages) return fail(10_059, 'stream not found');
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
      this.messages = messages.filter(({ seq }) => seq >= query.seq);
      return { success: true };
    }
    const copies = messages.filter((message) => message.subject.includes('.copies.'));
    const state = {
      first_seq: messages[0]?.seq ?? (this.#last && this.#last + 1),
      last_seq: this.#last,
      bytes: messages.reduce((sum, message) => sum + message.data.length, 0),
      subjects: Object.fromEntries(copies.map((message) => [message.subject, 1])),
    };
    return { created: this.#created, state };
  }

  #append(messages: Stored[], subject: string, headers: string, data: Buffer): object {
    if (this.mode === 'full') return fail(10_023, 'insufficient resources');
    const expected = /Last-Subject-Sequence: (\d+)/.exec(headers)?.[1];
    if (expected !== undefined) {
      const last = messages.findLast((message) => message.subject === subject)?.seq ?? 0;
      const isAccepted = Number(expected) === last || this.acceptsEveryCheckpoint;
      this.checkpoints[isAccepted ? 'accepted' : 'rejected']++;
      if (!isAccepted) return fail(10_071, `wrong last sequence: ${last}`);
    }
    messages.push({ seq: ++this.#last, subject, data: Buffer.from(data), hdrs: btoa(headers) });
    return { seq: this.#last };
  }
}
