import { formatCountedNoun } from '../../harness/utils/format.ts';
import type { StepperMessage } from '../../harness/stepper/message-router.ts';
import {
  type ClusterLayout,
  getPointOnMessagePath,
  type Point,
  MESSAGE_ARROW_RADIUS,
} from '../shared/ring/layout.ts';
import { LINE_HEIGHT_EM, measureTextWidth } from '../shared/ring/text-metrics.ts';
import {
  createCenteredArea,
  type Area,
  type SpaceAllocator,
} from '../shared/ring/space-allocator.ts';

/** The preferred position of the first message on a link, as a fraction of the link's length. */
const FIRST_MESSAGE_FRACTION = 0.62;
/** Spacing between messages on a link, as a fraction of its length. Long queues use less. */
const MESSAGE_GAP_FRACTION = 0.13;
/** Number of alternative positions to try for each message. */
const CANDIDATE_COUNT = 16;
/** The font size of message labels, relative to other text. */
const LABEL_SCALE = 0.95;

/**
 * Candidate label directions around an arrow, in units of half the label's size plus its distance
 * from the arrow.
 */
const LABEL_DIRECTIONS = [
  ...[0, -0.35, 0.35, -0.7, 0.7, -1, 1].flatMap((x) => [
    { x, y: 1 },
    { x, y: -1 },
  ]),
  { x: 1, y: 0 },
  { x: -1, y: 0 },
];
/** Candidate label distances, as multiples of the arrow's radius. */
const LABEL_DISTANCES = [1, 1.6, 2.3, 3];

/** An in-flight message and its position on the stage. */
export interface PlacedMessage {
  message: StepperMessage;
  at: Point;
  /**
   * The label and its offset from the arrow. At most one message in each direction of a link has a
   * label.
   */
  label: { text: string; x: number; y: number; hasRoom: boolean } | undefined;
}

/**
 * Positions in-flight messages and their labels, avoiding overlaps where possible.
 *
 * @param isNoOp Returns whether delivering a message would have no effect. A link's label prefers a
 *   message that has an effect.
 */
export function placeMessages(
  inFlight: readonly StepperMessage[],
  isNoOp: (message: StepperMessage) => boolean,
  layout: ClusterLayout,
  freeSpace: SpaceAllocator,
): PlacedMessage[] {
  const links = [...new Set(inFlight.map(({ src, dest }) => `${src} ${dest}`))];
  const queues = links.map((link) => inFlight.filter(({ src, dest }) => `${src} ${dest}` === link));
  const placed = queues.map((queue) => placeQueue(queue, layout, freeSpace));
  return placed.flatMap((queue) => {
    const labeledEntry = queue.find(({ message }) => !isNoOp(message)) ?? queue[0];
    return queue.map((entry) => ({
      ...entry,
      // Large clusters have no space for labels.
      label:
        entry === labeledEntry && layout.hasRoom
          ? placeLabel(entry, queue.length, layout, freeSpace)
          : undefined,
    }));
  });
}

/** Labels the `count` messages on a link with the label of one of them. */
export function formatQueueLabel(label: string, count: number): string {
  return count > 1 ? `${label} (+${formatCountedNoun(count - 1, 'message')})` : label;
}

function placeLabel(
  entry: MessagePosition,
  count: number,
  layout: ClusterLayout,
  freeSpace: SpaceAllocator,
): PlacedMessage['label'] {
  const text = formatQueueLabel(entry.message.label, count);
  const candidates = getLabelCandidates(text, entry, layout);
  const candidate = freeSpace.reserveFirstFree(candidates);
  const { x, y } = candidate ?? (candidates[0] as (typeof candidates)[0]);
  return { text, x, y, hasRoom: candidate !== undefined };
}

interface MessagePosition {
  message: StepperMessage;
  at: Point;
}

/** Positions the messages of one link in a line between its two nodes. */
function placeQueue(
  queue: readonly StepperMessage[],
  layout: ClusterLayout,
  freeSpace: SpaceAllocator,
): MessagePosition[] {
  const [{ src, dest }] = queue as [StepperMessage];
  const [from, to] = getEndpoints(src, dest, layout);
  const reach = MESSAGE_ARROW_RADIUS * layout.unit;
  const edge = Math.min(0.5, (layout.radius + reach) / Math.hypot(to.x - from.x, to.y - from.y));
  const gap = Math.min(MESSAGE_GAP_FRACTION, (1 - 2 * edge) / queue.length);
  const front = Math.min(FIRST_MESSAGE_FRACTION, 1 - edge);
  const fractions = Array.from(
    { length: CANDIDATE_COUNT },
    (_, index) => edge + (index / (CANDIDATE_COUNT - 1)) * (1 - 2 * edge),
  );
  const sortedFractions = [front, ...fractions].toSorted(
    (a, b) => Math.abs(a - front) - Math.abs(b - front),
  );
  const getNodeClearance = ({ at }: { at: Point }) =>
    Math.min(reach, freeSpace.getDistanceToCircles(at));
  const placed: (MessagePosition & { part: number })[] = [];
  for (const message of queue) {
    const last = placed.at(-1);
    const candidates = sortedFractions.flatMap((part) => {
      const at = getPointOnMessagePath(layout, src, dest, part);
      return last && part > last.part - gap
        ? []
        : { part, at, area: createCenteredArea(at, 2 * reach) };
    });
    // If no position is free, stack the message on the previous message, because the label includes
    // a count. The first message instead takes the position that overlaps the nodes least.
    const candidate =
      candidates.find(({ area }) => freeSpace.isFree(area)) ??
      last ??
      candidates.toSorted((a, b) => getNodeClearance(b) - getNodeClearance(a))[0];
    placed.push({ message, ...(candidate as (typeof candidates)[0]) });
  }
  for (const { at } of placed) freeSpace.reserveArea(createCenteredArea(at, 2 * reach));
  return placed;
}

/** Positions one cross for each direction of a link on which messages were lost. */
export function placeLostMessages(
  lost: readonly StepperMessage[],
  layout: ClusterLayout,
  freeSpace: SpaceAllocator,
): MessagePosition[] {
  const links = new Map(lost.map((message) => [`${message.src} ${message.dest}`, message]));
  return [...links.values()].flatMap((message) => placeQueue([message], layout, freeSpace));
}

/**
 * Returns candidate label offsets for a message, best first. Nearby positions beside the link are
 * preferred.
 */
function getLabelCandidates(text: string, { message, at }: MessagePosition, layout: ClusterLayout) {
  const { unit } = layout;
  const [from, to] = getEndpoints(message.src, message.dest, layout);
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const normal = { x: (from.y - to.y) / length, y: (to.x - from.x) / length };
  const [width, height] = [
    LABEL_SCALE * measureTextWidth(text) * unit,
    LABEL_SCALE * LINE_HEIGHT_EM * unit,
  ];
  return LABEL_DISTANCES.flatMap((distance) =>
    LABEL_DIRECTIONS.map((side) => {
      const reach = MESSAGE_ARROW_RADIUS * distance * unit + 3;
      const [x, y] = [side.x * (width / 2 + reach), side.y * (height / 2 + reach)];
      const area: Area = createCenteredArea({ x: at.x + x, y: at.y + y }, width, height);
      const cost =
        distance - 0.5 * (side.x * normal.x + side.y * normal.y) + 0.2 * Math.abs(side.x);
      return { x, y, area, cost };
    }),
  ).toSorted((a, b) => a.cost - b.cost);
}

function getEndpoints(src: string, dest: string, { nodes }: ClusterLayout): [Point, Point] {
  return [nodes.get(src) as Point, nodes.get(dest) as Point];
}
