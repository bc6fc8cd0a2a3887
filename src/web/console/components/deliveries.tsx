import { useState } from 'preact/hooks';
import type {
  ConsoleData,
  HistoryEntry,
  UndeliveredEvent,
} from '../../../actors/http/console-data.ts';
import { postServiceRequest } from '../data/api.ts';
import { formatRouteLink } from '../use-route.ts';
import { formatTimeSpan } from '../format.ts';
import { getOwn } from '../../../node/wire/get-own.ts';

/** Maximum number of related actors to link to. */
const MAX_RELATED_ACTORS = 8;

type ActorAddress = UndeliveredEvent['to'];

/**
 * Renders a link to another actor, or plain text if this application doesn't serve that actor's
 * machine.
 */
function ActorLink({ data, to: { machine, id } }: { data: ConsoleData; to: ActorAddress }) {
  const path = machine === data.name ? '' : getOwn(data.links, machine);
  const text = `${machine} ${id}`;
  return path === undefined ? <b>{text}</b> : <a href={path + formatRouteLink({ id })}>{text}</a>;
}

/** Links to the actors that this actor exchanged events with, according to its retained history. */
export function RelatedActors({ data, entries }: { data: ConsoleData; entries: HistoryEntry[] }) {
  const addresses = entries.flatMap(({ from, sent = [] }) => {
    const recipients = sent.map(({ to }) => to);
    return from ? [from, ...recipients] : recipients;
  });
  const relatedActors = new Map(
    addresses.map((address) => [`${address.machine} ${address.id}`, address]),
  );
  if (relatedActors.size === 0) return null;
  const newest = [...relatedActors].slice(-MAX_RELATED_ACTORS).toReversed();
  return (
    <p class="named">
      Exchanges events with{' '}
      {newest.map(([key, to]) => (
        <ActorLink key={key} data={data} to={to} />
      ))}
      {relatedActors.size > MAX_RELATED_ACTORS &&
        `and ${relatedActors.size - MAX_RELATED_ACTORS} more`}
    </p>
  );
}

interface UndeliveredEventListProps {
  data: ConsoleData;
  events: readonly UndeliveredEvent[];
  /** The server's current time, in milliseconds since the Unix epoch. */
  now: number;
  onDone: () => void;
}

/**
 * Lists the events whose delivery to another actor failed, with the reason. Rejected events (dead
 * letters) can be resent or dropped.
 */
export function UndeliveredEventList({ data, events, now, onDone }: UndeliveredEventListProps) {
  const [problem, setProblem] = useState('');
  const failedDeliveries = events.filter((event) => event.problem !== undefined); // the rest are in flight
  if (failedDeliveries.length === 0) return null;
  const resolveDelivery = async (type: 'resend' | 'drop', delivery: string) => {
    await postServiceRequest(type, { delivery }).then(
      () => setProblem(''),
      ({ message }: Error) => setProblem(message),
    );
    onDone();
  };
  return (
    <section aria-label="Undelivered events">
      <h2>Undelivered events</h2>
      <ul class="actors">
        {failedDeliveries.map(({ delivery, from, to, event, sentAt, status, problem: reason }) => (
          <li key={delivery}>
            <b>{(event as { type: string }).type}</b>
            <span>
              from <ActorLink data={data} to={{ machine: data.name, id: from }} /> to{' '}
              <ActorLink data={data} to={to} />
            </span>
            <span class="problem">{reason}</span>
            <span class="muted">{formatTimeSpan(now - Date.parse(sentAt))} ago</span>
            {status === 'waiting' ? (
              <span class="muted">retrying automatically</span>
            ) : (
              <span class="buttons">
                <button type="button" onClick={() => void resolveDelivery('resend', delivery)}>
                  Resend
                </button>
                <button
                  type="button"
                  onClick={() => {
                    if (confirm('Drop this event? It will never be delivered.'))
                      void resolveDelivery('drop', delivery);
                  }}
                >
                  Drop
                </button>
              </span>
            )}
          </li>
        ))}
      </ul>
      <p role="status" class="problem">
        {problem}
      </p>
    </section>
  );
}
