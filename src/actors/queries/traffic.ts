import type { Metric, Sample } from '../../node/api/metric.ts';
import { byLabel, toMetrics } from '../../service/common/metric.ts';
import type { HostedActorsState } from '../state/stored-state.ts';
import { getDeliveryStatus } from '../state/delivery.ts';

/** The number of events of one type that were sent to or received from a machine. */
export interface Traffic {
  /**
   * The direction and outcome. The name is part of the HTTP API. `to` counts sent events. Received
   * events are handled (`from`), unhandled (`ignored`), or rejected (`refused`).
   */
  way: 'to' | 'from' | 'ignored' | 'refused';
  machine: string;
  event: string;
  count: number;
}

export function listTrafficCounts({ traffic }: Pick<HostedActorsState, 'traffic'>): Traffic[] {
  return Array.from(traffic.entries(), ([kind, count]) => {
    const [way, machine, event] = JSON.parse(kind) as [Traffic['way'], string, string];
    return { way, machine, event, count };
  });
}

/** Returns Prometheus metrics for events between actors. */
export function getDeliveryMetrics(state: Pick<HostedActorsState, 'traffic' | 'sent'>): Metric[] {
  const sent: Sample[] = [];
  const received: Sample[] = [];
  for (const { way, machine, event, count: value } of listTrafficCounts(state)) {
    const result = way === 'from' ? 'taken' : way;
    if (way === 'to') sent.push({ labels: { to: machine, event }, value });
    else received.push({ labels: { from: machine, event, result }, value });
  }
  const undelivered = { waiting: 0, refused: 0 };
  for (const [, deliveries] of state.sent)
    for (const delivery of deliveries) undelivered[getDeliveryStatus(delivery)]++;
  return toMetrics({
    events_sent_total: sent,
    events_received_total: received,
    undelivered_events: byLabel('status', Object.entries(undelivered)),
  });
}
