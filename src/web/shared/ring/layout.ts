import type { EndpointId } from '../../../node/wire/message.ts';
import type { Size } from '../use-size.ts';

/** A position in a diagram, in pixels. */
export interface Point {
  x: number;
  y: number;
}

/**
 * The positions of the nodes in a cluster diagram. `unit` is the base font size in pixels, which is
 * 1 em for all other sizes.
 */
export interface ClusterLayout extends Size {
  unit: number;
  /** The radius of a node, in pixels. */
  radius: number;
  nodes: ReadonlyMap<EndpointId, Point>;
  /** Whether the diagram has space for captions. */
  hasRoom: boolean;
  /**
   * A y coordinate. Nodes above it prefer a caption above them, and other nodes prefer a caption
   * below.
   */
  middle: number;
}

/** Radius of a full-size node, in ems. */
export const NODE_RADIUS = 2.4;
/** Radius of a message's arrowhead, in ems. */
export const MESSAGE_ARROW_RADIUS = 1;
/** Clusters with more nodes than this have no captions. */
const MAX_NODES_WITH_CAPTIONS = 9;

const MIN_FONT_SIZE = 11;
const MAX_FONT_SIZE = 44;

/** The font size is chosen so that the diagram is at least this large, in ems. */
const DIAGRAM_SIZE = { width: 52, height: 25, heightWithValues: 32 };
/** Distance from the diagram's edges to the centers of the outermost nodes, in ems. */
const MARGINS = {
  withValues: { x: 6, y: 7.2 },
  withCaptions: { x: 6, y: 5.7 },
  withoutCaptions: { x: 4.5, y: 3 }, // leaves space for a leader's crown
};
/** How much `isLarge` enlarges the font. A small cluster has room for more. */
const ZOOM = 1.25;
const SMALL_CLUSTER_ZOOM = 1.5;
const MAX_SMALL_CLUSTER_NODES = 3;
/** Maximum radius of a node, as a fraction of the distance between neighbors on the ring. */
const MAX_RADIUS_FRACTION = 0.3;
/** Distance of a message's path from the straight line between its nodes, in ems. */
const MESSAGE_PATH_OFFSET = 0.7;

interface RingOptions {
  /** Whether to enlarge the nodes and text. */
  isLarge?: boolean;
  /** The topology. Each link is two node IDs separated by a space. */
  links?: readonly string[] | undefined;
  /** Whether to leave space for a row of value boxes in each caption. */
  hasValues?: boolean;
}

/**
 * Arranges nodes in a ring that fills the diagram, with the first node at the top. A large cluster
 * with a grid topology is arranged as a grid instead.
 */
export function layOutRing(
  size: Size,
  ids: readonly EndpointId[],
  { isLarge = false, links = [], hasValues = true }: RingOptions = {},
): ClusterLayout {
  const hasCaptions = ids.length <= MAX_NODES_WITH_CAPTIONS;
  if (!hasCaptions && isGrid(ids, links)) return layOutGrid(size, ids);
  const { width, height } = size;
  const fontSize = fitFontSize(size, ids.length, { isLarge, hasValues });
  const captionMargin = hasValues ? MARGINS.withValues : MARGINS.withCaptions;
  const margin = hasCaptions ? captionMargin : MARGINS.withoutCaptions;
  const [marginX, marginY] = [margin.x * fontSize, margin.y * fontSize];

  const circumference = (Math.PI * (width + height - 2 * (marginX + marginY))) / 2;
  const maxRadius = MAX_RADIUS_FRACTION * (circumference / ids.length);
  const radius = Math.max(MIN_FONT_SIZE, Math.min(NODE_RADIUS * fontSize, maxRadius));
  const unit = Math.max(MIN_FONT_SIZE, radius / NODE_RADIUS);

  // Two nodes go side by side.
  const startAngle = ids.length === 2 && width > height ? Math.PI : -Math.PI / 2;
  const angles = hasCaptions
    ? ids.map((_, index) => (2 * Math.PI * index) / ids.length + startAngle)
    : getEvenlySpacedAngles(ids.length, width - 2 * marginX, height - 2 * marginY);
  const xs = scaleToRange(angles.map(Math.cos), marginX, width - marginX);
  const ys = scaleToRange(angles.map(Math.sin), marginY, height - marginY);
  const nodes = new Map(ids.map((id, index) => [id, { x: xs[index], y: ys[index] } as Point]));
  const middle = ids.length > 1 ? height / 2 : 0;
  return { width, height, unit, radius, nodes, hasRoom: hasCaptions, middle };
}

/** Returns the font size of a ring, in pixels. */
function fitFontSize(
  { width, height }: Size,
  nodeCount: number,
  { isLarge, hasValues }: RingOptions,
): number {
  const heightInEms = hasValues ? DIAGRAM_SIZE.heightWithValues : DIAGRAM_SIZE.height;
  let fontSize = Math.min(width / DIAGRAM_SIZE.width, height / heightInEms);
  if (isLarge) fontSize *= nodeCount > MAX_SMALL_CLUSTER_NODES ? ZOOM : SMALL_CLUSTER_ZOOM;
  return Math.max(MIN_FONT_SIZE, Math.min(fontSize, MAX_FONT_SIZE));
}

/** Number of segments used to approximate the circumference of an ellipse. */
const ELLIPSE_SEGMENTS = 1000;

/**
 * Returns the angles of `count` points that are evenly spaced by arc length on an ellipse, starting
 * at the top.
 */
function getEvenlySpacedAngles(count: number, width: number, height: number): number[] {
  const getAngle = (segment: number) => (2 * Math.PI * segment) / ELLIPSE_SEGMENTS - Math.PI / 2;
  const arcLengths = [0]; // cumulative, starting at the top
  for (let segment = 0; segment < ELLIPSE_SEGMENTS; segment++) {
    const angle = getAngle(segment + 0.5);
    const length = Math.hypot(width * Math.sin(angle), height * Math.cos(angle));
    arcLengths.push((arcLengths[segment] as number) + length);
  }
  return Array.from({ length: count }, (_, index) => {
    const arcLength = (index / count) * (arcLengths[ELLIPSE_SEGMENTS] as number);
    const segment = arcLengths.findLastIndex((length) => length <= arcLength);
    const [from, to] = arcLengths.slice(segment, segment + 2) as [number, number];
    return getAngle(segment + (arcLength - from) / (to - from));
  });
}

const getGridColumnCount = (ids: readonly EndpointId[]) => Math.ceil(Math.sqrt(ids.length));

/**
 * Returns whether there are links and all of them connect horizontal or vertical neighbors in a
 * square grid.
 */
function isGrid(ids: readonly EndpointId[], links: readonly string[]): boolean {
  const columnCount = getGridColumnCount(ids);
  const connectsNeighbors = (link: string) => {
    const [firstIndex = 0, secondIndex = 0] = link.split(' ').map((id) => ids.indexOf(id));
    const [low, high] = [Math.min(firstIndex, secondIndex), Math.max(firstIndex, secondIndex)];
    return (
      low >= 0 && (high - low === columnCount || (high - low === 1 && high % columnCount !== 0))
    );
  };
  return links.length > 0 && links.every(connectsNeighbors);
}

/** Arranges nodes in a grid, with space for messages between them. */
function layOutGrid({ width, height }: Size, ids: readonly EndpointId[]): ClusterLayout {
  const columnCount = getGridColumnCount(ids);
  const rows = Math.ceil(ids.length / columnCount);
  const [stepX, stepY] = [width / columnCount, height / rows];
  const radius = Math.min(stepX, stepY) / 4;
  const nodes = new Map(
    ids.map((id, index) => {
      const [column, row] = [index % columnCount, Math.floor(index / columnCount)];
      return [id, { x: (column + 0.5) * stepX, y: (row + 0.5) * stepY }];
    }),
  );
  const unit = Math.max(MIN_FONT_SIZE, radius / NODE_RADIUS);
  return { width, height, unit, radius, nodes, hasRoom: false, middle: 0 };
}

/**
 * Scales numbers linearly to span `from` to `to`. If all numbers are equal, they map to the
 * midpoint.
 */
function scaleToRange(numbers: readonly number[], from: number, to: number): number[] {
  const min = Math.min(...numbers);
  const range = Math.max(...numbers) - min;
  return numbers.map((value) =>
    range < 1e-9 ? (from + to) / 2 : from + ((value - min) / range) * (to - from),
  );
}

/**
 * Returns a point on the path of a message. Between the endpoints, the path is offset to the right,
 * so that messages in opposite directions don't overlap.
 *
 * @param progress The position along the path, from 0 at the source to 1 at the destination.
 */
export function getPointOnMessagePath(
  { nodes, unit, radius }: ClusterLayout,
  src: EndpointId,
  dest: EndpointId,
  progress: number,
): Point {
  const from = nodes.get(src) as Point;
  const to = nodes.get(dest) as Point;
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(dx, dy) || 1;
  const offset = progress === 0 || progress === 1 ? 0 : MESSAGE_PATH_OFFSET * unit;
  if (src === dest && offset > 0) return { x: from.x + radius + unit, y: from.y }; // message to self
  return {
    x: from.x + progress * dx - (offset * dy) / length,
    y: from.y + progress * dy + (offset * dx) / length,
  };
}
