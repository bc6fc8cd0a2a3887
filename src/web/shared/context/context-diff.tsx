import { type JsonChange, diffJson } from './diff-json.ts';
import { JsonCode, JsonText, formatCompactJson } from './json-text.tsx';

/**
 * Shows the context properties that a transition changed, followed by the full context in a
 * collapsible section.
 */
export function ContextDiff({
  before,
  after,
  isExpanded = before === undefined,
}: {
  before: unknown;
  after: unknown;
  isExpanded?: boolean | undefined;
}) {
  if (typeof after !== 'object' || after === null) return null;
  const context = sortUserPropertiesFirst(after);
  const changes =
    before === undefined ? [] : diffJson(sortUserPropertiesFirst(before as object), context);
  return (
    <section class="context">
      <h3>Context</h3>
      {before !== undefined && changes.length === 0 && (
        <p class="muted">
          {JSON.stringify(context).includes('…')
            ? 'No visible changes. An ellipsis marks omitted data.'
            : 'No changes.'}
        </p>
      )}
      <dl class="changes">
        {changes.map((change) => (
          <ChangedProperty key={change.path} change={change} />
        ))}
      </dl>
      <details open={isExpanded}>
        <summary>Full context</summary>
        <JsonText value={context} />
      </details>
    </section>
  );
}

function ChangedProperty({ change }: { change: JsonChange }) {
  const { path, was: oldValue, is: newValue } = change;
  const isExact = formatCompactJson(oldValue) === formatCompactJson(newValue);
  return (
    <div>
      <dt>{path}</dt>
      <dd>
        {oldValue === undefined ? (
          <span class="muted">added</span>
        ) : (
          <>
            <span class="visually-hidden">before</span>
            <JsonCode kind="was" value={oldValue} isExact={isExact} />
          </>
        )}
        <span class="arrow"> → </span>
        {newValue === undefined ? (
          <span class="muted">removed</span>
        ) : (
          <>
            <span class="visually-hidden">after</span>
            <JsonCode kind="is" value={newValue} isExact={isExact} />
          </>
        )}
      </dd>
    </div>
  );
}

/** The properties that the runtime adds to each node's context, in display order. */
const RUNTIME_PROPERTIES = ['nodeId', 'nodeIds', 'incarnation', 'random', 'hasDisk', 'kept'];
/** The runtime's clock functions, which are hidden because JSON can't represent them. */
const CLOCK_PROPERTIES = new Set(['now', 'wallClock']);

/**
 * Returns a node's context with the user-defined properties before the runtime's properties and
 * without the clock functions. Other contexts are returned unchanged.
 */
export function sortUserPropertiesFirst(context: object): object {
  if (!('nodeId' in context && 'random' in context)) return context;
  const entries = Object.entries(context).filter(([name]) => !CLOCK_PROPERTIES.has(name));
  const getRank = ([name]: [string, unknown]) => RUNTIME_PROPERTIES.indexOf(name);
  return Object.fromEntries(entries.toSorted((a, b) => getRank(a) - getRank(b)));
}
