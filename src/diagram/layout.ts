import type {
  ElkExtendedEdge,
  ElkLabel,
  ElkNode,
  ElkPoint,
  LayoutOptions,
} from 'elkjs/lib/elk-api.js';
import Elk from 'elkjs/lib/elk.bundled.js';
import {
  type Chart,
  type ChartEdge,
  type ChartState,
  formatReactionLines,
  getChartRegions,
  formatStateLines,
  flattenChartStates,
  getChartTransitions,
} from '../node/statechart/chart.ts';
import { CHARACTER_WIDTH, EDGE_LABEL, LINE_HEIGHT, STATE } from './metrics.ts';

/** A rectangle, in pixels from the top left corner of the diagram. */
export interface Box {
  x: number;
  y: number;
  width: number;
  height: number;
}

/** A state with its position and the lines of text shown below its title. */
export interface PlacedState extends Box {
  state: ChartState;
  lines: string[];
  /** Whether the state is a region of a parallel state. Regions have a dashed border. */
  isRegion: boolean;
}

/** A transition with the points of its arrow and the position of its label. */
export interface PlacedEdge {
  edge: ChartEdge;
  points: ElkPoint[];
  /** If a transition has several targets, only its first edge has label text. */
  label: Box & { lines: string[] };
}

/** The positions of all states and transitions in a chart. */
export interface ChartLayout {
  width: number;
  height: number;
  /** In drawing order: parents precede their children. */
  states: PlacedState[];
  edges: PlacedEdge[];
  /** The initial-state marker of each compound state: a dot and an arrow. */
  initials: { dot: Box; points: ElkPoint[] }[];
}

const DOT_SIZE = 10;

const layoutOptions = {
  'elk.algorithm': 'layered',
  'elk.direction': 'RIGHT',
  'elk.hierarchyHandling': 'INCLUDE_CHILDREN',
  'elk.edgeRouting': 'ORTHOGONAL',
  'elk.json.shapeCoords': 'ROOT',
  'elk.json.edgeCoords': 'ROOT',
  'elk.padding': '[top=4,left=4,bottom=4,right=4]',
  'elk.spacing.nodeNode': '20',
  'elk.spacing.edgeNode': '16',
  'elk.spacing.edgeEdge': '14',
  'elk.spacing.edgeLabel': '2',
  'elk.layered.spacing.nodeNodeBetweenLayers': '28',
  'elk.layered.spacing.edgeNodeBetweenLayers': '16',
};

/**
 * Creates an ELK instance, and works around its guesses about the environment:
 *
 * - It looks up `Math` in the `window` that exists when the first instance is created. A user's
 *   module may have defined a stand-in.
 * - In Bun and Deno, it overwrites the global `onmessage` handler, which prevents Bun from exiting.
 */
export function createEngine() {
  const globals = globalThis as { onmessage?: unknown };
  const { onmessage } = globals;
  const window = Object.getOwnPropertyDescriptor(globalThis, 'window');
  if (window) Reflect.defineProperty(globalThis, 'window', { value: globalThis });
  try {
    return new Elk();
  } finally {
    if (window) Reflect.defineProperty(globalThis, 'window', window);
    if (globals.onmessage !== onmessage) Object.assign(globals, { onmessage });
  }
}

/**
 * Computes a deterministic layout for a chart with the Eclipse Layout Kernel (ELK).
 *
 * @param options Overrides for the default ELK options.
 */
export async function layOutChart(chart: Chart, options: LayoutOptions = {}): Promise<ChartLayout> {
  const edges = chart.edges.map((edge, index) => toElkEdge(edge, index));
  const forks = findForks(chart);
  const states = flattenChartStates(chart.root);
  const initials = states.flatMap(({ path, initial }) =>
    initial === undefined
      ? []
      : { id: `initial:${path}`, sources: [toDotId(path)], targets: [toStateId(initial)] },
  );
  const graph: ElkNode = {
    id: 'picture',
    layoutOptions: { ...layoutOptions, ...options },
    children: [toElkNode(chart.root, forks)],
    edges: [...edges, ...forks.map(({ trunk }) => trunk), ...initials],
  };
  const root = await createEngine().layout(graph);
  const boxes = new Map<string, Box>();
  collectBoxes(root, boxes);
  const getBox = (id: string) => boxes.get(id) as Box;
  const edgesById = new Map((root.edges ?? []).map((edge) => [edge.id, edge]));
  const regions = new Set(states.flatMap(getChartRegions));
  return {
    width: Math.ceil(root.width as number),
    height: Math.ceil(root.height as number),
    states: states.map((state) => ({
      state,
      isRegion: regions.has(state),
      lines: formatStateLines(state),
      ...getBox(toStateId(state.path)),
    })),
    edges: chart.edges.map((_, index) => placeEdge(chart, index, edgesById)),
    initials: initials.map(({ id, sources: [dot] }) => ({
      dot: getBox(dot as string),
      points: getEdgePoints(edgesById.get(id)),
    })),
  };
}

/** The branch point of a transition with several targets. `trunk` is the edge that leads to it. */
interface Fork {
  scope: string;
  trunk: ElkExtendedEdge;
}

function findForks(chart: Chart): Fork[] {
  return getChartTransitions(chart).flatMap(({ source, first, scope }) => {
    if (first.fork === undefined) return [];
    const id = toForkId(first.fork);
    const labels = toElkLabels(first);
    return { scope, trunk: { id, sources: [toStateId(source)], targets: [id], labels } };
  });
}

function toElkNode(state: ChartState, forks: readonly Fork[]): ElkNode {
  const lines = formatStateLines(state);
  const width =
    Math.max(measureText([state.key]) * STATE.titleScale, measureText(lines)) + 2 * STATE.padding;
  const height = STATE.titleHeight + lines.length * LINE_HEIGHT + (lines.length && STATE.padding);
  if (state.children.length === 0) return { id: toStateId(state.path), width, height };
  const dot = { id: toDotId(state.path), width: DOT_SIZE, height: DOT_SIZE };
  return {
    id: toStateId(state.path),
    // Model the header as a label, so that ELK reserves space above the children.
    labels: [{ text: state.key, width, height }],
    children: [
      ...(state.initial === undefined ? [] : [dot]),
      ...forks.flatMap(({ scope, trunk: { id } }) =>
        scope === state.path ? { id, width: 1, height: 1 } : [],
      ),
      ...state.children.map((child) => toElkNode(child, forks)),
    ],
    layoutOptions: {
      'elk.padding': '[top=14,left=18,bottom=18,right=18]',
      'elk.nodeLabels.placement': 'INSIDE V_TOP H_CENTER',
      'elk.nodeLabels.padding': '[top=0,left=0,bottom=0,right=0]',
      // Set the minimum width explicitly. Sizing by labels would add unused space at the bottom.
      'elk.nodeSize.constraints': 'MINIMUM_SIZE',
      'elk.nodeSize.minimum': `(${width}, 0)`,
      // Order the states by following transitions from the initial state.
      'elk.layered.cycleBreaking.strategy': 'DEPTH_FIRST',
    },
  };
}

function toElkEdge(edge: ChartEdge, index: number): ElkExtendedEdge {
  const isBranch = edge.fork !== undefined;
  return {
    id: String(index),
    sources: [isBranch ? toForkId(edge.fork) : toStateId(edge.source)],
    targets: [toStateId(edge.target)],
    labels: isBranch ? [] : toElkLabels(edge),
  };
}

function toElkLabels(edge: ChartEdge): ElkLabel[] {
  const lines = getLabelLines(edge);
  const label = {
    text: lines.join('\n'),
    width: measureText(lines) + 2 * EDGE_LABEL.padding,
    height: lines.length * LINE_HEIGHT + 2 * EDGE_LABEL.padding,
    layoutOptions: { 'elk.edgeLabels.inline': 'true' },
  };
  return [label];
}

function placeEdge(
  { edges }: Chart,
  index: number,
  placed: ReadonlyMap<string, ElkExtendedEdge>,
): PlacedEdge {
  const edge = edges[index] as ChartEdge;
  const placedEdge = placed.get(String(index));
  const trunk = placed.get(toForkId(edge.fork));
  const hasLabel = !trunk || edges.findIndex(({ fork }) => fork === edge.fork) === index;
  const {
    x = 0,
    y = 0,
    width = 0,
    height = 0,
  } = (hasLabel && (trunk ?? placedEdge)?.labels?.[0]) || {};
  return {
    edge,
    points: [...getEdgePoints(trunk), ...getEdgePoints(placedEdge)],
    label: { x, y, width, height, lines: hasLabel ? getLabelLines(edge) : [] },
  };
}

function getEdgePoints(edge: ElkExtendedEdge | undefined): ElkPoint[] {
  return (edge?.sections ?? []).flatMap(({ startPoint, bendPoints = [], endPoint }) => [
    startPoint,
    ...bendPoints,
    endPoint,
  ]);
}

function collectBoxes(node: ElkNode, boxes: Map<string, Box>): void {
  const { x = 0, y = 0, width = 0, height = 0 } = node;
  boxes.set(node.id, { x, y, width, height });
  for (const child of node.children ?? []) collectBoxes(child, boxes);
}

function getLabelLines(edge: ChartEdge): string[] {
  return edge.lines ?? formatReactionLines(edge);
}

function measureText(lines: string[]): number {
  return Math.max(0, ...lines.map((line) => line.length)) * CHARACTER_WIDTH;
}

function toStateId(path: string): string {
  return `state:${path}`;
}

function toForkId(fork: number | undefined): string {
  return `fork:${fork}`;
}

function toDotId(path: string): string {
  return `dot:${path}`;
}
