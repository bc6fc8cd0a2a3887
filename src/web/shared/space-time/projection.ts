import type { TimeRange } from '../time-range.ts';
import type { Lane } from './lanes.ts';
import type { SeenMessage, Seconds } from './message-table.ts';

/** The line of a message, in pixels. */
export interface Segment {
  x1: number;
  y1: number;
  x2: number;
  y2: number;
}

/** The distance between two nodes, in pixels: smaller for many nodes. */
const NODE_GAP = 34;
const MANY_NODES_GAP = 16;
const MANY_NODES = 12;
const MAX_HEIGHT = 1200;
/** Smallest and largest distance between two nodes, in pixels, when the picture is fitted to a height. */
const MIN_FITTED_GAP = 8;
const MAX_FITTED_GAP = 72;
const CLIENT_GAP = 13;
const MARGIN = 14;
/** The margin below the last lane where faults are named. */
const LABELLED_MARGIN = 28;

/** A message that never arrived ends so far before its receiver, in pixels. */
const MISSING_GAP = 6;
/** A line that is drawn aslant ends so far to the right of where it begins at least, in pixels. */
const SLANT = 14;

/** Turns lanes and times into pixels. */
export class Projection {
  readonly height: number;
  /** The height at which each lane is drawn. */
  readonly laneY: number[] = [];
  readonly range: TimeRange;
  readonly width: number;
  readonly #yOf = new Map<string, number>();
  /** The lines of messages that are fanned out. */
  readonly #fanned = new Map<SeenMessage, Segment[]>();

  /**
   * @param heightToFill as high as the picture should become, if there are not too many lanes
   * @param fanned messages in the order in which they were sent, to be drawn aslant however soon they arrive
   */
  constructor(
    lanes: readonly Lane[],
    range: TimeRange,
    width: number,
    {
      heightToFill,
      fanned,
    }: { heightToFill?: number | undefined; fanned?: readonly SeenMessage[] | undefined } = {},
  ) {
    this.range = range;
    this.width = width;
    const nodeGap = heightToFill === undefined ? usualGap(lanes) : fittedGap(lanes, heightToFill);
    let y = MARGIN;
    for (const [index, { kind, names }] of lanes.entries()) {
      if (index > 0) y += kind === 'node' ? nodeGap : CLIENT_GAP;
      this.laneY.push(y);
      for (const name of names) this.#yOf.set(name, y);
    }
    this.height = y + (fanned ? LABELLED_MARGIN : MARGIN);
    if (fanned) this.#fanOut(fanned);
  }

  xOf(time: Seconds): number {
    const { from, to } = this.range;
    return ((time - from) / (to - from)) * this.width;
  }

  timeAt(x: number): Seconds {
    const { from, to } = this.range;
    return from + (x / this.width) * (to - from);
  }

  yOf(name: string): number | undefined {
    return this.#yOf.get(name);
  }

  /** The earliest time of a message whose line may reach a place: fanned ones are drawn later than they happened. */
  earliestAt(x: number): Seconds {
    return this.#fanned.size > 0 ? -Infinity : this.timeAt(x);
  }

  /** The lines of a message, one for each copy that arrived; none when one of its ends has no lane. */
  linesOf(message: SeenMessage): Segment[] {
    return this.#fanned.get(message) ?? this.#linesFrom(this.xOf(message.sentAt), message);
  }

  /** @param slant how far to the right the lines end at least */
  #linesFrom(x1: number, { src, dest, arrivedAt }: SeenMessage, slant = 0): Segment[] {
    const [y1, y2] = [this.yOf(src), this.yOf(dest)];
    if (y1 === undefined || y2 === undefined) return [];
    if (arrivedAt.length === 0) {
      return [{ x1, y1, x2: x1 + SLANT, y2: y2 - Math.sign(y2 - y1) * MISSING_GAP }];
    }
    return arrivedAt.map((at) => ({ x1, y1, x2: Math.max(x1 + slant, this.xOf(at)), y2 }));
  }

  /** Begins each message where its sender's last cause ends: without latency, all of them happen at one time. */
  #fanOut(messages: readonly SeenMessage[]): void {
    const arrived: { node: string; at: Seconds; x: number }[] = [];
    for (const message of messages) {
      const { src, dest, sentAt, arrivedAt } = message;
      const causes = arrived.filter(({ node, at }) => node === src && at <= sentAt);
      const x1 = Math.max(this.xOf(sentAt), ...causes.map(({ x }) => x));
      const lines = this.#linesFrom(x1, message, SLANT);
      this.#fanned.set(message, lines);
      lines.forEach(({ x2: x }, time) => {
        const at = arrivedAt[time];
        if (at !== undefined) arrived.push({ node: dest, at, x });
      });
    }
  }
}

function usualGap(lanes: readonly Lane[]): number {
  const nodeCount = countOfNodes(lanes);
  return nodeCount < MANY_NODES ? NODE_GAP : Math.min(MANY_NODES_GAP, MAX_HEIGHT / nodeCount);
}

function fittedGap(lanes: readonly Lane[], height: number): number {
  const nodeCount = countOfNodes(lanes);
  const taken = 2 * MARGIN + (lanes.length - nodeCount) * CLIENT_GAP;
  const gap = (height - taken) / Math.max(1, nodeCount - 1);
  return Math.min(MAX_FITTED_GAP, Math.max(MIN_FITTED_GAP, gap));
}

function countOfNodes(lanes: readonly Lane[]): number {
  return lanes.filter(({ kind }) => kind === 'node').length;
}
