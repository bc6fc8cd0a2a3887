import { formatReadableJson } from './readable-json.ts';

/** Line length above which `formatCompactJson` splits an object or array across lines. */
const MAX_COMPACT_LINE_LENGTH = 48;

/** Renders a value as a block of JSON. */
export function JsonText({ value }: { value: unknown }) {
  return <pre class="json">{formatReadableJson(value)}</pre>;
}

/** Renders a value as inline JSON. `kind` is the CSS class. */
export function JsonCode({
  value,
  kind,
  isExact = false,
}: {
  value: unknown;
  kind: string;
  /** Whether to show numbers with full precision. */
  isExact?: boolean;
}) {
  return <code class={kind}>{isExact ? JSON.stringify(value) : formatCompactJson(value)}</code>;
}

/** Formats a value as JSON for a narrow column. */
export function formatCompactJson(value: unknown): string {
  return formatReadableJson(value, MAX_COMPACT_LINE_LENGTH);
}
