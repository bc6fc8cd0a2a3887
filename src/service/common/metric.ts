import type { Metric, Sample } from '../../node/api/metric.ts';
import { clip } from '../../node/wire/quote.ts';
import { escapeControlCharacters } from '../../node/wire/escape-control-characters.ts';

/** Longer label values are truncated, because clients can choose some of them. */
const MAX_LABEL_LENGTH = 200;

/** The help text of each metric. As usual in Prometheus, the name of a counter ends in `_total`. */
const HELP = {
  ready: 'Whether the node is a voter, has caught up, and has a leader.',
  lost_messages_total: 'Number of messages that could not be published to NATS.',
  members: 'Number of cluster members.',
  requests_total: 'Number of client requests that this node responded to.',
  memory_bytes: 'Resident set size of the process.',
  slowest_turn_seconds: 'Longest event loop stall since the last scrape.',
  slowest_write_seconds: 'Longest disk write since the last scrape.',

  peer_unreached: 'Whether neither this gossip node nor its hub has a working link to the peer.',
  nats_disconnected: 'Whether this gossip node has lost its connection to NATS.',
  log_bytes: 'Estimated memory of the gossip log.',
  log_limit_bytes: 'Estimated memory at which this gossip node rejects changes.',
  unstored_entries: 'Number of entries of this gossip node that may be missing from JetStream.',

  leader: 'Whether this node is the leader.',
  has_leader: 'Whether this node knows the current leader.',
  term: 'Current Raft term.',
  commit_index: 'Index of the last committed Raft log entry.',
  applied_index: 'Index of the last Raft log entry that this node applied.',
  log_entries: 'Number of entries in the Raft log.',
  snapshot_bytes: 'Length of the last snapshot as JSON, in characters.',
  state_bytes: 'Length of the state as JSON, in characters.',
  state_limit_bytes: 'Maximum allowed length of the state as JSON, in characters.',
  conflict:
    'Whether this node has committed data that is missing from its cluster. See /ready for details.',
  pending_members: 'Number of nodes that are being added and have not caught up yet.',
  service_version: 'Active version of the service.',
  divergences_total:
    'Number of times that the state of this node diverged and was replaced with the state of the leader.',
  lag_entries: 'Replication lag of each follower in log entries, as reported by the leader.',
  clock_offset_seconds:
    'How far the clock of each node is ahead of cluster time, as reported by the leader.',

  actors: 'Number of actors, by status.',
  actors_in_state: 'Number of active actors in each state.',
  stuck_actors:
    'Number of actors with a promise that has run for over 10 minutes or was started at least 5 times.',
  promises_total:
    'Total number of invoked promises that settled, by result. Includes errors that the machine handled.',
  promise_seconds_total: 'Total run time of settled promises, in seconds.',
  promises_running: 'Number of promises currently running.',
  promises_waiting: 'Number of promises queued because of a concurrency limit.',
  events_sent_total: 'Total number of events sent to other durable actors.',
  events_received_total: 'Total number of events received from other durable actors, by result.',
  undelivered_events:
    'Number of events in the outbox: pending (waiting) or dead letters (refused).',
  shard_owned: 'Whether this process owns the shard.',
};

type Value = number | boolean | readonly Sample[] | undefined;

/** Returns the metrics with these values. A boolean is 0 or 1, and `undefined` omits the metric. */
export function toMetrics(values: Partial<Record<keyof typeof HELP, Value>>): Metric[] {
  return Object.entries(values).flatMap(([name, value]): Metric[] => {
    if (value === undefined) return [];
    const type = name.endsWith('_total') ? 'counter' : 'gauge';
    const samples = typeof value === 'object' ? value : [{ value: Number(value) }];
    return [{ name: `maelstate_${name}`, type, help: HELP[name as keyof typeof HELP], samples }];
  });
}

/** Returns one sample for each value of a label. */
export const byLabel = (label: string, values: (readonly [string, number | boolean])[]): Sample[] =>
  values.map(([key, value]) => ({ labels: { [label]: key }, value: Number(value) }));

/** Formats metrics in the Prometheus text format, version 0.0.4. */
export function formatPrometheusText(metrics: readonly Metric[]): string {
  const lines = metrics.flatMap(({ name, type, help, samples }) => [
    `# HELP ${name} ${help}`,
    `# TYPE ${name} ${type}`,
    ...formatSamples(name, samples),
  ]);
  return `${lines.join('\n')}\n`;
}

export const createMetricsResponse = (text: string) =>
  new Response(text, { headers: { 'content-type': 'text/plain; version=0.0.4' } });

/**
 * Merges the results of `formatPrometheusText` for several services, and labels each sample with its
 * service's key. The format requires all samples of a metric to follow its one header.
 */
export function mergePrometheusTexts(
  texts: Iterable<readonly [key: string, text: string]>,
): string {
  const metrics = new Map<string, string[]>();
  for (const [key, text] of texts) {
    const label = formatLabels({ service: key });
    for (const block of text.split(/^(?=# HELP )/m)) {
      const [help = '', type = '', ...samples] = block.trimEnd().split('\n');
      const lines = metrics.get(type) ?? [help, type];
      metrics.set(type, lines);
      for (const sample of samples)
        lines.push(sample.replace(/[{ ]/, (next) => (next === '{' ? `{${label},` : `{${label}} `)));
    }
  }
  return `${[...metrics.values()].flat().join('\n')}\n`;
}

/**
 * Formats one line for each series. Different label values can be equal after truncation and
 * escaping. Prometheus rejects duplicate series, so the values of such samples are added up.
 */
function formatSamples(metricName: string, samples: readonly Sample[]): string[] {
  const totals = new Map<string, number>();
  for (const { name = metricName, labels, value } of samples) {
    const series = labels === undefined ? name : `${name}{${formatLabels(labels)}}`;
    totals.set(series, (totals.get(series) ?? 0) + value);
  }
  return Array.from(totals, ([series, value]) => `${series} ${value}`);
}

function formatLabels(labels: NonNullable<Sample['labels']>): string {
  if (typeof labels === 'string') return labels;
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escapeLabelValue(value)}"`)
    .join(',');
}

/**
 * Escapes a label value. The format defines only the escapes `\\`, `\"`, and `\n`, and requires valid
 * UTF-8. Tabs stay unchanged, and other control characters are spelled out as ordinary text.
 */
function escapeLabelValue(value: string): string {
  const wellFormed = clip(value, MAX_LABEL_LENGTH).replaceAll(/\p{Surrogate}/gu, '\uFFFD');
  return escapeControlCharacters(wellFormed, '\t\n')
    .replaceAll(/[\\"]/g, '\\$&')
    .replaceAll('\n', '\\n');
}
