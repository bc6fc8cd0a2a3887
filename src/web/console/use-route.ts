import { useEffect, useState } from 'preact/hooks';

/**
 * The console's URL query parameters: the selected actor (`id`) and version (`at`), the filters,
 * and the pagination cursor (`after`).
 */
export type ConsoleRoute = Partial<
  Record<'id' | 'at' | 'state' | 'tag' | 'status' | 'after' | `context.${string}`, string>
>;

/** The query parameter that matches a value anywhere in an actor's context. */
export const ANY_CONTEXT_PATH = 'context.*';

/** The prefix of query parameters that filter by a context path. */
const CONTEXT_PREFIX = 'context.';

/**
 * Parses search text into filters. `ann` matches anywhere in the context, and `customer=ann
 * city=berlin` matches specific paths.
 */
export function parseSearchText(searchText: string): ConsoleRoute {
  const text = searchText.trim();
  const [freeText, ...parts] = text.split(/(?:^|\s+)([^\s=]+)\s*=\s*/);
  const filters: ConsoleRoute = freeText ? { [ANY_CONTEXT_PATH]: freeText } : {};
  for (let index = 0; index < parts.length; index += 2) {
    const [name, value] = parts.slice(index);
    if (!value) return { [ANY_CONTEXT_PATH]: text }; // an empty value would match every actor
    filters[`${CONTEXT_PREFIX}${name}`] = value;
  }
  return filters;
}

/** Formats a route as the text for the search box. This is the inverse of `parseSearchText`. */
export function formatSearchText({ id, ...route }: ConsoleRoute): string {
  const parts = Object.entries(route).filter(([name]) => name.startsWith(CONTEXT_PREFIX));
  const terms = parts.map(([name, value]) =>
    name === ANY_CONTEXT_PATH ? value : `${name.slice(CONTEXT_PREFIX.length)}=${value}`,
  );
  return id ?? terms.join(' ');
}

/** Formats a route as a query string, including the leading `?`. */
export function formatRouteLink(route: ConsoleRoute): string {
  return `?${new URLSearchParams(route as Record<string, string>)}`;
}

/** Returns the parameters that select a page of an actor list: the filters and the cursor. */
export function getListParams({ id: _id, at: _at, ...params }: ConsoleRoute): ConsoleRoute {
  return params;
}

/** Returns only the filters of a route. */
export function getRouteFilters({ after: _after, ...route }: ConsoleRoute): ConsoleRoute {
  return getListParams(route);
}

/** Removes the parameters whose value is empty. */
function omitEmptyParams(route: ConsoleRoute): ConsoleRoute {
  return Object.fromEntries(Object.entries(route).filter(([, value]) => value !== ''));
}

const readRouteFromUrl = (): ConsoleRoute =>
  omitEmptyParams(Object.fromEntries(new URLSearchParams(location.search)));

/**
 * Navigates to a route. If `shouldReplace` is true, replaces the current history entry instead of
 * adding one.
 */
type Navigate = (nextRoute: ConsoleRoute, shouldReplace?: boolean) => void;

/**
 * Returns the current route and a function that changes it. Also intercepts clicks on links that
 * start with `?`, so that they don't reload the page.
 */
export function useRoute(): [route: ConsoleRoute, navigate: Navigate] {
  const [route, setRoute] = useState(readRouteFromUrl);
  const navigate: Navigate = (requestedRoute, shouldReplace = false) => {
    const nextRoute = omitEmptyParams(requestedRoute);
    history[shouldReplace ? 'replaceState' : 'pushState'](null, '', formatRouteLink(nextRoute));
    setRoute(nextRoute);
  };
  useEffect(() => {
    const onPopState = () => setRoute(readRouteFromUrl());
    const onClick = (event: MouseEvent) => {
      const link = (event.target as Element).closest('a')?.getAttribute('href');
      const isPlain = !event.ctrlKey && !event.metaKey && !event.shiftKey && event.button === 0;
      if (!link?.startsWith('?') || !isPlain) return;
      event.preventDefault();
      navigate(Object.fromEntries(new URLSearchParams(link)));
      scrollTo(0, 0);
    };
    addEventListener('popstate', onPopState);
    document.addEventListener('click', onClick);
    return () => {
      removeEventListener('popstate', onPopState);
      document.removeEventListener('click', onClick);
    };
  }, []);
  return [route, navigate];
}
