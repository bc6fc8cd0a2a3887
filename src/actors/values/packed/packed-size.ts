import { MAX_EVENT_DEPTH, MAX_EVENT_GROWTH } from '../expansion.ts';
import { MIN_SLOT_SIZE, PackedParts, type Property } from './packed-parts.ts';
import { type Shape, ShapeReader } from './packed-shapes.ts';
import { formatKey, formatMapKey, isObject, ValueError } from '../properties.ts';

/**
 * Checks a packed event or input from a request, without decoding it.
 *
 * @throws ValueError with the path at which a limit is exceeded, or another error if the text is malformed
 */
export function checkPackedRequest(text: string): void {
  const parts = new PackedParts(text);
  checkPackedSize(text, parts);
  parts.checkDecodingCost();
}

/**
 * Checks the expanded size and the depth of a packed value, without decoding it.
 *
 * Repeated strings and property names count with their length, and each repeated element or empty array slot counts
 * as a fixed size. Properties that JSON omits, such as the symbol properties of an error, count too.
 *
 * The walk follows every path, because in a cycle the size of a part depends on the path to it. Each repeated visit
 * counts toward the limit, so the time is linear in the length of the text plus the limit.
 *
 * @throws ValueError with the path at which a limit is exceeded
 */
export function checkPackedSize(text: string, parts = new PackedParts(text)): void {
  const shapes = new ShapeReader(parts);
  const [seen, ancestors] = [new Set<unknown>(), new Set<Shape>()];
  // The estimate overstates the growth of most values, but it misses shared property names, escapes, and hidden
  // members. Adding those to it would reject values that fit, so each total is compared with the limit separately.
  let estimate = 0;
  let textGrowth = -text.length;
  let hiddenGrowth = -text.length;
  const visit = (part: unknown, isHidden: boolean): void => {
    if (!isObject(part) && typeof part !== 'string') return;
    const shape = shapes.read(part);
    if (ancestors.has(shape)) return;
    const { source = shape, emptySize = 0, textLength = 0, members, hiddenMembers = [] } = shape;
    const size = seen.size === seen.add(source).size ? shape.repeatSize : emptySize;
    if (isHidden) hiddenGrowth += Math.max(size, textLength);
    else {
      estimate += size;
      textGrowth += textLength;
    }
    hiddenGrowth += MIN_SLOT_SIZE * hiddenMembers.length;
    if (Math.max(estimate, textGrowth, hiddenGrowth) > MAX_EVENT_GROWTH) {
      const reason = `repeated values and empty array slots expand to more than ${MAX_EVENT_GROWTH} characters. Send each large value once`;
      throw new ValueError(reason, undefined);
    }
    if (!members) return;
    if (ancestors.size >= MAX_EVENT_DEPTH)
      throw new ValueError(`it is nested more than ${MAX_EVENT_DEPTH} levels deep`, undefined);
    ancestors.add(shape);
    for (const member of members) visitMember(shape, member, isHidden);
    for (const member of hiddenMembers) visitMember(shape, member, true);
    ancestors.delete(shape);
  };
  const visitMember = (owner: Shape, member: Property, isHidden: boolean) => {
    try {
      visit(member[1], isHidden);
    } catch (error) {
      throw error instanceof ValueError ? ValueError.at(formatStep(owner, member), error) : error;
    }
  };
  visit(parts.resolve(0), false);
}

function formatStep({ type, members = [] }: Shape, [key]: Property): string {
  if (type === 'Object') return '.valueOf()';
  if (type === 'Set') return '.values()';
  if (typeof key === 'string') return formatKey({}, key);
  if (type !== 'Map') return `[${key}]`;
  return key % 2 === 0 ? '.keys()' : formatMapKey(members[key - 1]?.[1]);
}
