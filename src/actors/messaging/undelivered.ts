import type { Log } from '../../node/api/log.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import {
  splitIntoBatches,
  estimateJsonLength,
} from '../../replication/raft/state/size/estimate-json-length.ts';
import { MAX_BATCH_LENGTH } from '../state/change-size.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import type { HostedActorsState } from '../state/stored-state.ts';
import type { UndeliveredEvent } from '../api/follow-actor.ts';
import { withDisplayLimit, toDisplayJson } from '../values/display.ts';
import type { OutboxDispatcher } from './outbox-dispatcher.ts';
import type { Delivery, OutboxUpdate } from '../store/deliveries.ts';
import { decodeSentEvent, DeliverySequencer, getDeliveryStatus } from '../state/delivery.ts';
import { maskNestedErrors } from '../masking/mask-errors.ts';
import { maskUrls } from '../masking/mask-text.ts';
import { waitAtMost } from '../../service/common/sleep.ts';

/** Selects outbox entries by sender ID or delivery key. An empty selector matches all entries. */
export interface OutboxSelector {
  id?: string | undefined;
  delivery?: string | undefined;
  /** See `readOutbox`. */
  omitsOrphans?: boolean | undefined;
}

type BulkRequest = OutboxSelector & { type: 'resend' | 'drop' };

/** Request fields that concern transport and don't select events. */
const ENVELOPE = new Set(['type', 'msg_id', 'machine', 'first_incomplete', 'repeated_after_ms']);

/**
 * Rejects unknown fields and a `drop` without a selector. An empty selector matches every event, so
 * a typo would be destructive.
 */
function validateSelector(body: BulkRequest): void {
  const { id, delivery, omitsOrphans: _, ...otherFields } = body;
  const unknown = Object.keys(otherFields).find((name) => !ENVELOPE.has(name));
  const isAll = id === undefined && delivery === undefined;
  if (unknown === undefined && !(isAll && body.type === 'drop')) return;
  const detail = unknown === undefined ? '' : ` Unknown field "${unknown}".`;
  const text = `Invalid ${body.type} request.${detail} Specify a sender's "id" or a "delivery" from the undelivered list, such as {"id": "42"}.`;
  throw new RpcError('malformed-request', text);
}

type Entry = [senderId: string, delivery: Delivery];

/** Omits the events that the receiver has accepted, which only the owner's dispatcher knows. */
function* selectDeliveries(
  { sent }: HostedActorsState,
  { id, delivery }: OutboxSelector,
  dispatcher?: OutboxDispatcher,
): Generator<Entry> {
  const outboxes = id === undefined ? sent.entries() : [[id, sent.get(id) ?? []] as const];
  for (const [from, deliveries] of outboxes) {
    for (const candidate of deliveries) {
      const isSelected = (delivery ?? candidate.key) === candidate.key;
      if (isSelected && !dispatcher?.wasAccepted(candidate)) yield [from, candidate];
    }
  }
}

/** Limit on the event payloads in one list, in characters. Later events show only their type. */
const MAX_PAYLOAD_LENGTH = 1_000_000;

/** Limit on the rest of a list, in characters. Only very long IDs or error messages reach it. */
const MAX_METADATA_LENGTH = 2_000_000;

const byAge = ([, a]: Entry, [, b]: Entry) => a.at - b.at;

/** Lists undelivered events, oldest first. */
export function listUndelivered(
  state: HostedActorsState,
  filter: OutboxSelector & { status?: string | undefined },
  limit: number,
  dispatcher?: OutboxDispatcher,
): UndeliveredEvent[] {
  const matches = [...selectDeliveries(state, filter, dispatcher)].filter(
    ([, delivery]) => filter.status === undefined || filter.status === getDeliveryStatus(delivery),
  );
  return withDisplayLimit(() => describeAll(matches.toSorted(byAge).slice(0, limit), dispatcher));
}

function describeAll(entries: readonly Entry[], dispatcher?: OutboxDispatcher): UndeliveredEvent[] {
  const events: UndeliveredEvent[] = [];
  let [payloadLength, metadataLength] = [0, 0];
  for (const [from, delivery] of entries) {
    if (metadataLength > MAX_METADATA_LENGTH) break;
    const { key, type, to, at, problem = dispatcher?.getBlockingError(delivery) } = delivery;
    const isTruncated = payloadLength + delivery.event.length > MAX_PAYLOAD_LENGTH;
    if (!isTruncated) payloadLength += delivery.event.length;
    metadataLength += estimateJsonLength([from, to, type, problem]);
    events.push({
      delivery: key,
      from,
      to,
      event: isTruncated
        ? { type }
        : toDisplayJson(maskNestedErrors(decodeSentEvent(delivery), [])),
      sentAt: new Date(at).toJSON(),
      status: getDeliveryStatus(delivery),
      ...(problem !== undefined && { problem: maskUrls(problem) }),
      ...(isTruncated && { isTruncated }),
    });
  }
  return events;
}

/** Lists one sender's undelivered events, oldest first. Rejected events take priority over pending ones. */
export function listUndeliveredOfSender(
  state: HostedActorsState,
  id: string,
  limit: number,
  dispatcher?: OutboxDispatcher,
): UndeliveredEvent[] {
  const senderEntries = [...selectDeliveries(state, { id }, dispatcher)];
  const rank = ([, delivery]: Entry) => (getDeliveryStatus(delivery) === 'refused' ? 0 : 1);
  const selected = new Set(senderEntries.toSorted((a, b) => rank(a) - rank(b)).slice(0, limit));
  const entries = senderEntries.filter((entry) => selected.has(entry)).toSorted(byAge);
  return withDisplayLimit(() => describeAll(entries, dispatcher));
}

/** Returns the outbox updates that requeue the selected dead letters with new sequence numbers. */
function buildResendUpdates(entries: readonly Entry[]): OutboxUpdate[] {
  const sequencer = new DeliverySequencer();
  return entries.flatMap(([id, { problem, ...fields }]) => {
    if (problem === undefined) return [];
    return [{ id, key: fields.key, next: { ...fields, ...sequencer.next(fields.to), hops: 0 } }];
  });
}

/** The access to the actor store that `resend` and `drop` need. */
interface Store {
  latest(): Promise<HostedActorsState>;
  commit(type: 'keep', fields: object): Promise<unknown>;
}

/** How long `resend` works before it responds, in milliseconds. Clients give up after 5 seconds. */
const RESEND_RESPONSE_MS = 3000;

/**
 * Resends or drops the selected events and returns their number.
 *
 * The work is split into bounded Raft entries, and each entry commits before the next one is proposed,
 * so heartbeats and other writes get through. After a failure, the entries so far stay in effect.
 *
 * `resend` rewrites every payload, which can take longer than a client waits. In that case it responds
 * with `isInProgress` and continues. If it is interrupted, the remaining events stay listed as rejected.
 */
export async function resendOrDrop(
  request: BulkRequest,
  store: Store,
  log: Log,
  dispatcher?: OutboxDispatcher,
): Promise<{ events: number; isInProgress?: true }> {
  validateSelector(request);
  const state = await store.latest();
  const entries = [...selectDeliveries(state, request)];
  // A dropped event that is already in flight may still arrive.
  const updates =
    request.type === 'drop'
      ? entries.map(([id, { key }]) => ({ id, key }))
      : buildResendUpdates(entries);
  const writeAll = async () => {
    let count = 0;
    for (const settled of splitIntoBatches(updates, Infinity, MAX_BATCH_LENGTH)) {
      try {
        await store.commit('keep', { token: state.token, changes: [], settled });
      } catch (error) {
        if (count === 0) throw error;
        const text = `The request was interrupted after ${count} events: ${getErrorMessage(error)}`;
        throw new RpcError('timeout', text);
      }
      count += settled.length;
    }
    if (request.type === 'resend') return { events: count };
    // Deliveries continue until the drop has committed, so they are counted last.
    return { events: [...selectDeliveries(state, request, dispatcher)].length };
  };
  const result = writeAll();
  if (request.type === 'drop') return result;
  return waitAtMost(result, RESEND_RESPONSE_MS, () => {
    result.catch((error) => {
      log(`resend was interrupted: ${getErrorMessage(error)}. Run resend again.`, 'warning');
    });
    return { events: updates.length, isInProgress: true };
  });
}
