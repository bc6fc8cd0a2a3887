import { isSameJson } from '../../../node/wire/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { isClient } from '../../cluster/network/network.ts';
import { select, selectFirstDelivered, type Selection } from './exchanges.ts';
import { type ClientOperation, type ExcerptRule, selectOperation, selectRequest } from './rule.ts';

/** The maximum number of messages of each kind. */
const MAX_ADD_TRAFFIC = 4;
const MAX_CARRIERS = 5;
const MAX_LINK_TRAFFIC = 4;

const ID_FIELDS = new Set(['msg_id', 'in_reply_to']);

/**
 * Chooses the reader's last read, the add of the value, the messages that carry it, and the next
 * messages between the reader and the nodes that have it.
 */
export function createMissingValueRule(
  value: unknown,
  adding: ReadonlySet<string>,
  reader: EndpointId | undefined,
): ExcerptRule {
  let add: ClientOperation | undefined;
  let read: ClientOperation | undefined;
  return {
    observe(operation, event) {
      if (adding.has(event.f)) {
        if (!add && isSameJson(event.value, value)) add = operation;
      } else if (event.type === 'ok' && (reader === undefined || reader === operation.node)) {
        read = operation;
      }
    },
    select: () => (add && read ? selectPropagation(value, add, read) : []),
  };
}

function selectPropagation(
  value: unknown,
  add: ClientOperation,
  read: ClientOperation,
): Selection[] {
  const [addRequest, addTraffic] = selectOperation(add, MAX_ADD_TRAFFIC);
  // Selections fill up as the journal is read, so these conditions describe the run so far.
  const wasAdded = () => addRequest.exchanges.length > 0;
  const carriers = select('first', MAX_CARRIERS, ({ src, body }) => {
    if (!wasAdded() || isClient(src)) return false;
    return Object.keys(body).some((name) => !ID_FIELDS.has(name) && contains(body[name], value));
  });
  const hasValue = (node: EndpointId) => {
    if (node === add.node) return wasAdded();
    return carriers.exchanges.some(
      ({ message, deliveries }) => message.dest === node && deliveries > 0,
    );
  };
  const linkTraffic = select('first', MAX_LINK_TRAFFIC, ({ src, dest }) =>
    dest === read.node ? hasValue(src) : src === read.node && hasValue(dest),
  );
  const lastHop = select(
    'first',
    1,
    (message) => message.dest === read.node && carriers.matches(message),
  );
  const arrival = selectFirstDelivered(lastHop.matches);
  return [selectRequest(read), addRequest, arrival, lastHop, carriers, linkTraffic, addTraffic];
}

/** Returns whether JSON data is the value, or contains it at any depth. */
function contains(data: unknown, value: unknown): boolean {
  if (typeof data !== 'object' || data === null) return data === value;
  if (typeof value === 'object' && isSameJson(data, value)) return true;
  return Object.values(data).some((part) => contains(part, value));
}
