import { isSameJson } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { isClient } from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';
import type { JournalLine, SendLine } from '../../results/read-journal.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';

/** Maximum number of combinations of message type and field that are tracked. */
const MAX_FIELDS = 1000;

/** Statistics for one top-level field of one message type. */
export interface FieldUsage {
  type: string;
  field: string;
  isAlwaysEmptyObject: boolean;
}

/** The messages of one type, which all had the same body apart from their IDs. */
interface ConstantBody {
  type: string;
  /** The body without the properties that hold the sender's ID. */
  fields: object;
  namesSender: boolean;
  count: number;
}

/** Summarizes the destinations and fields of the messages that nodes sent. */
export class TrafficSummary {
  /** For each node that sent messages to itself, the first of those messages. */
  readonly firstToSelf = new Map<EndpointId, SendLine>();
  toSelfCount = 0;
  /** Number of messages to other nodes and to services. */
  peerMessageCount = 0;
  readonly fields = new Map<string, FieldUsage>();
  /** By message type. Not set once two bodies of a type differ, or a node uses a service. */
  constantBodies: Map<string, ConstantBody> | undefined = new Map();

  add(line: JournalLine): void {
    if (line.type !== 'send' || isClient(line.src) || isService(line.src)) return;
    const { src, dest, body } = line;
    if (dest === src) {
      this.toSelfCount++;
      if (!this.firstToSelf.has(src)) this.firstToSelf.set(src, line);
    } else if (!isClient(dest)) this.peerMessageCount++;
    if (!isClient(dest)) this.#compareBody(line);
    for (const [field, value] of Object.entries(body)) this.#addField(body.type, field, value);
  }

  #compareBody({ src, dest, body }: SendLine): void {
    const bodies = this.constantBodies;
    if (!bodies) return;
    const { type = '', msg_id: _id, in_reply_to: _to, ...payload } = body;
    const fields = omitId(payload, src);
    const first = getOrAdd(bodies, `${type}`, () => ({
      type: `${type}`,
      fields,
      namesSender: false,
      count: 0,
    }));
    first.namesSender ||= !isSameJson(fields, payload);
    first.count++;
    if (isService(dest) || bodies.size > MAX_FIELDS || !isSameJson(first.fields, fields))
      this.constantBodies = undefined;
  }

  #addField(type: string, field: string, value: unknown): void {
    const key = `${type} ${field}`;
    let usage = this.fields.get(key);
    if (!usage) {
      if (this.fields.size >= MAX_FIELDS) return;
      usage = { type, field, isAlwaysEmptyObject: true };
      this.fields.set(key, usage);
    }
    usage.isAlwaysEmptyObject &&= JSON.stringify(value) === '{}';
  }
}

/** Removes the properties whose value is `id` from an object and its nested objects. */
function omitId<T>(value: T, id: EndpointId): T {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  const kept = Object.entries(value).filter(([, part]) => part !== id);
  return Object.fromEntries(kept.map(([name, part]) => [name, omitId(part, id)])) as T;
}
