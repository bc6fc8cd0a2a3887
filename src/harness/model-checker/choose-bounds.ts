import type { Bounds } from './bounds.ts';
import type { ModelCheckResult, RunningSearch } from './result.ts';

/** The bounds that set the size of a search. If the user sets none of them, `verify` chooses. */
export const SIZE_BOUNDS = [
  'nodeCount',
  'operations',
  'timers',
  'script',
  'timeLimit',
  'memory',
] as const satisfies (keyof Bounds)[];

/** The CPU time for the search with the default bounds, and again for all smaller searches. */
export const BUDGET_SECONDS = 10;

/** Runs one search. It must end with `stopped` soon after `shouldStop` returns `true`. */
export type BoundedSearch = (
  bounds: Bounds,
  shouldStop: (progress: RunningSearch) => boolean,
) => Promise<ModelCheckResult>;

/** A search's result, and the bounds for which it holds. */
interface BoundedResult {
  result: ModelCheckResult;
  bounds: Bounds;
}

const getCpuSeconds = () => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
};

/**
 * Searches with the default bounds. If that takes too long, searches with growing bounds, and returns
 * the first violation, or else the largest search that finished. The smallest search has no budget.
 */
export async function searchWithChosenBounds(
  defaults: Bounds,
  search: BoundedSearch,
  now = getCpuSeconds,
): Promise<BoundedResult> {
  let hasTimers = false;
  /** Returns `undefined` if the deadline stopped the search. */
  const searchUntil = async (bounds: Bounds, deadline: number) => {
    let isLate = false;
    const result = await search(bounds, (progress) => {
      hasTimers ||= progress.hasTimers;
      return (isLate = now() > deadline);
    });
    // A result can be `complete` although its second search was stopped.
    return isLate && result.end !== 'problem' ? undefined : { result, bounds };
  };
  const full = await searchUntil(defaults, now() + BUDGET_SECONDS);
  if (full) return full;
  const deadline = now() + BUDGET_SECONDS;
  const [smallest, ...larger] = listSmallerBounds(defaults, hasTimers);
  let best = (await searchUntil(smallest!, Infinity))!;
  for (const bounds of larger) {
    // A search can be too small to give evidence for a verdict.
    if (best.result.end !== 'complete' && best.result.end !== 'doubtful') break;
    const next = await searchUntil(bounds, deadline);
    if (!next) break;
    best = next;
  }
  return best;
}

/** Each of these bounds raises one limit of the bounds before it. */
function listSmallerBounds(defaults: Bounds, hasTimers: boolean): Bounds[] {
  const { operations, nodeCount } = defaults;
  const limitTimers = (timers: number) => (hasTimers ? [{ timers }] : []);
  let bounds: Bounds = { ...defaults, nodeCount: 2, operations: 1, ...limitTimers(1)[0] };
  const steps = [
    {},
    { operations },
    ...limitTimers(2),
    // Without timers, this would repeat the default search.
    ...(hasTimers ? [{ nodeCount }] : []),
    ...limitTimers(3),
  ];
  return steps.map((step) => (bounds = { ...bounds, ...step }));
}
