import type { Chart } from '../../node/statechart/chart.ts';
import { drawChart, escapeSvgText } from '../drawing.ts';
import { type ChartLayout, layOutChart } from '../layout.ts';
import { type ChartColors, createChartCss } from '../style.ts';

/**
 * The web theme's colors as literal values, because some SVG viewers don't support CSS variables.
 */
export const chartColorSchemes: Record<'light' | 'dark', ChartColors> = {
  light: {
    surface: '#fdfdfc',
    raised: '#f4f4f1',
    ink: '#1d2126',
    muted: '#5a616a',
    line: '#dfe0dc',
  },
  dark: {
    surface: '#15181c',
    raised: '#1e2227',
    ink: '#e6e8ea',
    muted: '#a7aeb7',
    line: '#31363d',
  },
};

const STYLE = `${createStyleSheet(chartColorSchemes.light)}@media (prefers-color-scheme: dark) {${createStyleSheet(chartColorSchemes.dark)}}`;

function createStyleSheet(colors: ChartColors): string {
  return `${createChartCss(colors)}  .ground { fill: ${colors.surface} }\n`;
}

/** Lays out a chart and renders it as a self-contained SVG document. */
export async function toSvg(chart: Chart): Promise<string> {
  return renderSvgDocument(chart, await layOutChart(chart));
}

/** The color has enough contrast in both schemes, and the dots and the bold text work without it. */
const UNREACHED_STYLE = `
  .chart .unreached > rect, .chart .edge.unreached > path { stroke: var(--unreached); stroke-width: 2.5; stroke-dasharray: 2 3 }
  .chart .state.unreached > rect { stroke: var(--unreached); stroke-width: 2.5 }
  .chart .edge.unreached > rect { stroke: none }
  .chart .unreached .title, .chart .edge.unreached text, .chart .line.unreached { fill: var(--unreached); font-weight: 700 }
  .chart { --unreached: #b4330b }
  @media (prefers-color-scheme: dark) { .chart { --unreached: #ff9466 } }
`;

/** Like `toSvg`, and highlights the states and transitions that are marked as unreached. */
export async function toCoverageSvg(chart: Chart): Promise<string> {
  return renderSvgDocument(chart, await layOutChart(chart), UNREACHED_STYLE);
}

/** Renders an existing layout as a self-contained SVG document. */
export function renderSvgDocument({ root }: Chart, layout: ChartLayout, style = ''): string {
  const { width, height } = layout;
  const background = `<rect class="ground" width="${width}" height="${height}"/>`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" class="chart" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" aria-label="Statechart ${escapeSvgText(root.key)}">`,
    `<style>${STYLE}${style}</style>`,
    drawChart(layout, [background]),
    '</svg>',
    '',
  ].join('\n');
}
