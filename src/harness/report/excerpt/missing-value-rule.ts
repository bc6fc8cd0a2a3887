import { isSameJson, jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { isClient } from '../../cluster/network/network.ts';
import type { ValuePath } from '../recording/record-values.ts';
import { type Selection, selectMessages } from './exchanges.ts';
import { type ClientOperation, type ExcerptRule, selectRequest } from './rule.ts';

/** The maximum number of messages to show of those that a node sent after it got the value. */
const MAX_NEXT_MESSAGES = 4;

/**
 * Shows where a value stopped. Chooses the reader's last read, the add of the value, the message
 * that brought it to the last node that had it, and the next messages of that node.
 */
export function createMissingValueRule(
  value: unknown,
  adding: ReadonlySet<string>,
  reader: EndpointId | undefined,
): ExcerptRule {
  let add: ClientOperation | undefined;
  let read: ClientOperation | undefined;
  return {
    needsPaths: true,
    observe(operation, event) {
      if (adding.has(event.f)) {
        if (!add && isSameJson(event.value, value)) add = operation;
      } else if (event.type === 'ok' && (reader === undefined || reader === operation.node)) {
        read = operation;
      }
    },
    select: (paths) => (add && read ? selectLastHop(paths?.get(jsonKey(value)), add, read) : []),
  };
}

const selectById = (id: number | undefined) => selectMessages(1, (message) => message.id === id);

function selectLastHop(
  { holders = [], carriers = [] }: Partial<ValuePath> = {},
  add: ClientOperation,
  read: ClientOperation,
): Selection[] {
  const addRequest = selectRequest(add);
  // If no message is known to have delivered the value, its trace ends at the add.
  const last = holders
    .filter(({ messageId }) => messageId !== undefined)
    .toSorted((a, b) => a.firstAt - b.firstAt || a.messageId! - b.messageId!)
    .at(-1);
  const holder = last?.node ?? add.node;
  const arrival = last ? selectById(last.messageId) : selectRequest(add);
  // Selections fill up as the journal is read, so this condition describes the run so far.
  const selectNext = (limit: number, receiver?: EndpointId) =>
    selectMessages(limit, ({ src, dest }) => {
      if (src !== holder || isClient(dest) || (receiver ?? dest) !== dest) return false;
      return Boolean(arrival.exchanges[0]?.deliveries);
    });
  const next = selectNext(MAX_NEXT_MESSAGES);
  arrival.getNote = () =>
    next.exchanges.every((exchange) => exchange === arrival.exchanges[0]?.reply)
      ? `${holder} sent nothing after this, except to clients`
      : undefined;
  const toReader = carriers.map(({ message }) => message).filter(({ dest }) => dest === read.node);
  const lastAttempt = toReader.findLast(({ arrivedAt }) => arrivedAt.length > 0) ?? toReader.at(-1);
  return [
    selectRequest(read),
    addRequest,
    arrival,
    selectById(lastAttempt?.id),
    next,
    selectNext(1, read.node),
  ];
}
