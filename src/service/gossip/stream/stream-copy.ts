import { UsageError } from '../../../node/wire/usage-error.ts';
import type { NatsTransport } from '../../../transport/nats/nats-transport.ts';
import { JetStream, listCopyNames, type StoredMessage, type StreamState } from './jetstream.ts';
import { type ReadingNode, StreamReader, type StreamSource } from './stream-reader.ts';

/** A running process can purge messages during each attempt to copy them. */
const MAX_ATTEMPTS = 5;

/** The messages that a stream had at one moment, in order for each subject. */
export interface StreamCopy {
  cluster: string;
  first: number;
  last: number;
  messages: Map<string, StoredMessage[]>;
}

/** @throws Error if the stream keeps changing, or JetStream fails. */
export async function copyStream(wire: NatsTransport, cluster: string): Promise<StreamCopy> {
  const stream = new JetStream(wire, cluster);
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const state = await stream.inspect();
    if (!state) break;
    const { first, last, epoch, counts } = state;
    const messages = new Map<string, StoredMessage[]>();
    for (const subject of Object.keys(counts)) {
      if (subject === 'reserve' || subject === 'filler') continue;
      const list: StoredMessage[] = [];
      for (let next; (next = await stream.getNext(subject, list.at(-1)?.seq ?? 0));) {
        if (next.seq > last) break;
        list.push(next);
      }
      messages.set(subject, list);
    }
    const after = await stream.inspect();
    if (after?.epoch === epoch && after.first === first) return { cluster, first, last, messages };
  }
  throw new Error('its stream keeps changing. Try again when there are fewer writes.');
}

/**
 * Merges a copy into a node's log.
 *
 * @param file The name of the copy in errors.
 * @throws UsageError if the copy is another service's, or its stream was damaged.
 */
export async function mergeCopy(copy: StreamCopy, file: string, node: ReadingNode): Promise<void> {
  const { first, last, messages } = copy;
  const copyNames = listCopyNames([...messages.keys()]);
  const source: StreamSource = {
    name: file,
    inspect: async () => ({ first, last, copyNames, counts: {} }) as StreamState,
    getLast: async (subject) => messages.get(subject)?.at(-1),
    async getNext(subject, after) {
      const list = messages.get(subject) ?? [];
      let [low, high] = [0, list.length];
      while (low < high) {
        const middle = (low + high) >>> 1;
        if (list[middle]!.seq > after) high = middle;
        else low = middle + 1;
      }
      return list[low];
    },
  };
  await new StreamReader(source, node).read().catch(({ message }: Error) => {
    // The reader's advice is for a stream on a server.
    const [problem] = message.replace(`The JetStream stream ${file}`, 'it').split('. ', 1);
    throw new UsageError(`Cannot restore ${file}: ${problem!.replace(/\.$/, '')}.`);
  });
}
