import type { Metric } from '../../../node/api/metric.ts';
import { counterMetric, gaugeMetric } from '../../common/metric.ts';
import type { HostedActorsState } from '../state/stored-state.ts';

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
  const counts = listTrafficCounts(state);
  const toSamples = (directions: readonly Traffic['way'][], label: string) =>
    counts.flatMap(({ way, machine, event, count: value }) => {
      const labels = {
        [label]: machine,
        event,
        ...(way !== 'to' && { result: RESULT_LABELS[way] }),
      };
      return directions.includes(way) ? [{ labels, value }] : [];
    });
  const undelivered = { waiting: 0, refused: 0 };
  for (const [, deliveries] of state.sent.entries()) {
    for (const { problem } of deliveries) {
      undelivered[problem === undefined ? 'waiting' : 'refused']++;
    }
  }
  const samples = Object.entries(undelivered).map(([status, value]) => {
    return { labels: { status }, value };
  });
  return [
    counterMetric(
      'events_sent_total',
      'Total number of events sent to other durable actors.',
      toSamples(['to'], 'to'),
    ),
    counterMetric(
      'events_received_total',
      'Total number of events received from other durable actors, by result.',
      toSamples(['from', 'ignored', 'refused'], 'from'),
    ),
    gaugeMetric(
      'undelivered_events',
      'Number of events in the outbox: pending (waiting) or dead letters (refused).',
      samples,
    ),
  ];
}

const RESULT_LABELS = { from: 'taken', ignored: 'ignored', refused: 'refused' } as const;
