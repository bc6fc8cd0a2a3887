import { useEffect, useRef, useState } from 'preact/hooks';
import { flattenChartStates } from '../../../node/statechart/chart.ts';
import type { ConsoleData } from '../../../actors/http/console-data.ts';
import { buildActorUrl, fetchServiceJson } from '../data/api.ts';
import {
  formatRouteLink,
  type ConsoleRoute,
  parseSearchText,
  formatSearchText,
} from '../use-route.ts';
import { actorStatusLabels } from '../format.ts';

interface ActorSearchProps {
  data: ConsoleData;
  route: ConsoleRoute;
  onSearch: (route: ConsoleRoute) => void;
}

/**
 * Renders the search form, which opens an actor by ID or filters actors by context value, state,
 * tag, and status.
 */
export function ActorSearch({ data, route, onSearch }: ActorSearchProps) {
  const [searchText, setSearchText] = useState('');
  useEffect(() => setSearchText(formatSearchText(route)), [formatRouteLink(route)]);
  const latestSearchId = useRef(0);
  /**
   * Runs the search. If `mayBeId` is true and the text is an existing actor's ID, opens that actor
   * instead.
   */
  const search = async (form: HTMLFormElement, mayBeId: boolean) => {
    const { words: _, ...selectedFilters } = Object.fromEntries(new FormData(form)) as Record<
      string,
      string
    >;
    const id = searchText.trim();
    const searchId = ++latestSearchId.current;
    const isId = mayBeId && id !== '' && (await checkActorExists(data.name, id));
    if (searchId === latestSearchId.current)
      onSearch(isId ? { id } : { ...selectedFilters, ...parseSearchText(id) });
  };
  const states = flattenChartStates(data.chart.root).flatMap(({ path, history }) =>
    path === '' || history ? [] : path,
  );
  const renderFilterSelect = (name: 'state' | 'tag' | 'status', values: readonly string[]) => (
    <label>
      {name}{' '}
      <select
        value={route[name] ?? ''}
        name={name}
        onChange={({ currentTarget: { form } }) => void search(form as HTMLFormElement, false)}
      >
        <option value="">any</option>
        {[...new Set([...values, route[name] ?? values[0]])].map((value) => (
          <option key={value} value={value}>
            {(name === 'status' && actorStatusLabels[value as string]) || value}
          </option>
        ))}
      </select>
    </label>
  );
  return (
    <form
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        void search(event.currentTarget, true);
      }}
    >
      <input
        name="words"
        type="search"
        aria-label="Actor ID or context value"
        placeholder="42 or customer=ann"
        value={searchText}
        onInput={({ currentTarget }) => setSearchText(currentTarget.value)}
      />
      <button type="submit">Search</button>
      {renderFilterSelect('state', states)}
      {data.tags.length > 0 && renderFilterSelect('tag', data.tags)}
      {renderFilterSelect('status', Object.keys(actorStatusLabels))}
    </form>
  );
}

/**
 * Returns whether an actor with this ID exists. Returns false if the request fails for any reason.
 */
const checkActorExists = (name: string, id: string) =>
  fetchServiceJson(buildActorUrl(name, id)).then(
    () => true,
    () => false,
  );
