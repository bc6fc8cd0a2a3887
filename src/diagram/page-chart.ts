import type { Chart, ChartState } from '../node/statechart/chart.ts';
import { omitChartActions, collapseStates } from './excerpt.ts';
import { type ChartLayout, layOutChart } from './layout.ts';
import { layOutAsSlide } from './formats/slide.ts';

/** A chart layout for web pages. Large charts also have an `outline` of their top-level states. */
export interface PageChart extends ChartLayout {
  outline?: ChartLayout;
}

/** Charts up to this size, in pixels, are readable without an outline. */
const MAX_SIZE_WITHOUT_OUTLINE = { width: 700, height: 500 };

/**
 * Precomputes the layout for a web page, because the layout engine is too large to include in
 * pages.
 */
export async function layOutForPages(chart: Chart): Promise<PageChart> {
  const layout = roundCoordinates(await layOutChart(chart));
  if (
    layout.width <= MAX_SIZE_WITHOUT_OUTLINE.width &&
    layout.height <= MAX_SIZE_WITHOUT_OUTLINE.height
  )
    return layout;
  const topLevelPaths = getTopLevelPaths(chart.root);
  const outline = collapseStates(
    omitChartActions(chart),
    ({ path }) => topLevelPaths.includes(path),
    () => [],
  );
  return { ...layout, outline: roundCoordinates(await layOutAsSlide(outline)) };
}

/** Rounds coordinates to whole pixels, which makes the serialized layout about 10% smaller. */
function roundCoordinates(layout: ChartLayout): ChartLayout {
  const round = (_: string, value: unknown) =>
    typeof value === 'number' ? Math.round(value) : value;
  return JSON.parse(JSON.stringify(layout, round)) as ChartLayout;
}

/**
 * Returns the paths of the outermost states that have an alternative. An only child and a region of
 * a parallel state are always active with their parent, so an outline of them would never change.
 */
function getTopLevelPaths({ type, children }: ChartState): string[] {
  return type === 'parallel' || children.length === 1
    ? children.flatMap(getTopLevelPaths)
    : children.map(({ path }) => path);
}
