import type uPlot from 'uplot';

/** Dash and gap lengths in pixels for each line style. */
export const DASH_PATTERNS = { line: [], dashes: [6, 3], dots: [2, 3] };

/**
 * The line style or point marker of a series. Shapes keep series distinguishable for color-blind
 * readers.
 */
type SeriesShape = keyof typeof DASH_PATTERNS | 'dot' | 'cross' | 'ring';

/** Returns whether a series with this shape is drawn as a line instead of as point markers. */
export const isLineShape = (shape: SeriesShape): shape is keyof typeof DASH_PATTERNS =>
  shape in DASH_PATTERNS;

/** A data series in a time chart, drawn as a line or as one marker per value. */
export interface ChartSeries {
  label: string;
  color: string;
  shape: SeriesShape;
  values: readonly (number | null)[];
  /** Fixed text to show after the label in the legend, such as a count. */
  note?: string;
  /** Additional uPlot options for the line. */
  line?: uPlot.Series;
}
