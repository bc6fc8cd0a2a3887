import { useEffect, useRef, useState } from 'preact/hooks';
import type { PageChart } from '../../../diagram/page-chart.ts';
import { getOverflowEdges } from '../overflow-edges.ts';
import { usePanZoom, ZOOM_STEP } from '../use-pan-zoom.ts';
import { useSize } from '../use-size.ts';
import {
  type Camera,
  fitCamera,
  isChartReadable,
  orderByEntry,
  panCamera,
  getActiveStateBounds,
  createReadableCamera,
  zoomCamera,
} from './camera.ts';
import { type ChartHighlights, StatechartSvg } from './statechart-svg.tsx';

/** Minimum scale at which an outline is readable. Outlines use a larger font than full charts. */
const MIN_OUTLINE_SCALE = 0.6;

/**
 * Renders a statechart that the user can pan and zoom.
 *
 * If the whole chart is too large to read, the viewer shows an outline of the outer states, and
 * clicking a state zooms in on it. The Follow button keeps the active states in view,
 * starting with the one that was entered last.
 */
export function StatechartViewer({
  title,
  layout: chart,
  onSelectState,
  ...highlights
}: ChartHighlights & {
  /** Accessible description of the diagram. */
  title: string;
  layout: PageChart;
  /**
   * Called with the path of a clicked state. In the outline, a click zooms in on the state instead.
   */
  onSelectState?: (path: string) => void;
}) {
  const viewportRef = useRef<HTMLDivElement>(null);
  const size = useSize(viewportRef);
  const [manualCamera, setManualCamera] = useState<Camera | undefined>(undefined);
  const [isDetailed, setDetailed] = useState(false);
  const outline = isChartReadable(chart, size) ? undefined : chart.outline;
  const isOutline = outline !== undefined && !isDetailed;
  const layout = isOutline ? outline : chart;
  const isChoosable = isOutline || onSelectState !== undefined;
  const activePaths = useRef<readonly string[]>([]);
  activePaths.current = orderByEntry(activePaths.current, highlights.active);
  const activeBounds = getActiveStateBounds(layout, activePaths.current, size);
  const fittedCamera = fitCamera(layout, size);
  const outlineFits = isOutline && fittedCamera.scale >= MIN_OUTLINE_SCALE;
  const camera =
    manualCamera ?? (outlineFits ? fittedCamera : createReadableCamera(layout, size, activeBounds));
  const zoom = (factor: number, x = size.width / 2, y = size.height / 2) =>
    setManualCamera(zoomCamera(camera, factor, { x, y }, Math.min(fittedCamera.scale, 1)));

  const setViewMode = (detailed: boolean, initialCamera?: Camera) => {
    setDetailed(detailed);
    setManualCamera(initialCamera);
  };
  const showAll = () => setViewMode(false, fitCamera(outline ?? chart, size));
  const openState = (path: string) =>
    setViewMode(
      true,
      createReadableCamera(
        chart,
        size,
        chart.states.find(({ state }) => state.path === path),
      ),
    );

  useEffect(() => setViewMode(false), [chart]);

  /**
   * Selects or opens the state that contains `target`. Returns whether `target` is inside a state.
   */
  const activateState = (target: Element): boolean => {
    const path = target.closest<SVGGElement>('.state')?.dataset.state;
    if (path) (isOutline ? openState : onSelectState)?.(path);
    return path !== undefined;
  };
  const navigation = usePanZoom(viewportRef, {
    part: camera,
    pan: (from, dx, dy) => setManualCamera(panCamera(from, dx, dy, layout, size)),
    zoom,
    showAll,
    onClick: ({ target }) => activateState(target as Element),
  });
  return (
    <div class="chart-view" style={{ '--height': `${layout.height + 12}px` }}>
      <div
        class={`window ${isChoosable ? 'choosable' : ''}`}
        ref={viewportRef}
        data-beyond={getOverflowEdges({
          left: camera.x * camera.scale,
          right: (layout.width - camera.x) * camera.scale - size.width,
          top: camera.y * camera.scale,
          bottom: (layout.height - camera.y) * camera.scale - size.height,
        })}
        // Touch gestures scroll the page unless the chart is larger than its viewport.
        style={{ touchAction: camera.scale > fittedCamera.scale ? 'none' : 'pan-y' }}
        role="group"
        tabIndex={0}
        aria-label={`${title}. Use the arrow keys to pan, plus and minus to zoom, and 0 to show everything.`}
        {...navigation}
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || !activateState(event.target as Element))
            navigation.onKeyDown(event);
        }}
      >
        <StatechartSvg
          title={title}
          layout={layout}
          camera={camera}
          size={size}
          {...highlights}
          isSelectable={isChoosable}
        />
      </div>
      <div class="buttons chart-tools">
        <button type="button" aria-label="Zoom out" onClick={() => zoom(1 / ZOOM_STEP)}>
          −
        </button>
        <button type="button" aria-label="Zoom in" onClick={() => zoom(ZOOM_STEP)}>
          +
        </button>
        <button type="button" title="Show the whole statechart (0)" onClick={showAll}>
          {outline ? 'Outline' : 'Fit'}
        </button>
        <button
          type="button"
          title="Keep the active states in view at a readable size"
          aria-pressed={manualCamera === undefined && !isOutline}
          onClick={() => setViewMode(true)}
        >
          Follow
        </button>
      </div>
    </div>
  );
}
