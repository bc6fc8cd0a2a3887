import type { Metric, Sample } from '../../node/api/metric.ts';
import { clip } from '../../node/wire/quote.ts';
import { escapeControlCharacters } from '../../node/wire/escape-control-characters.ts';

/** Longer label values are truncated, because clients can choose some of them. */
const MAX_LABEL_LENGTH = 200;

const createMetricFactory =
  (type: Metric['type']) =>
  (name: string, help: string, value: number | readonly Sample[]): Metric => {
    const samples = typeof value === 'number' ? [{ value }] : value;
    return { name: `maelstate_${name}`, type, help, samples };
  };

export const gaugeMetric = createMetricFactory('gauge');
export const counterMetric = createMetricFactory('counter');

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
