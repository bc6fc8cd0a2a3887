import { stringifyExact } from '../../../node/wire/json/exact-json.ts';
import type { Body } from '../../../node/wire/message.ts';
import type { ByteCounts } from '../../checkers/checker.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';

/** Maximum number of message types that are counted separately. */
const MAX_TYPES = 100;
/** The entry for further types, and for bodies whose `type` isn't a string. */
const OTHER_TYPES = '(other)';

/** Adds up the sizes of message bodies, in total and by type. */
export class ByteCounter {
  readonly #byType = new Map<string, ByteCounts['by-type'][string]>();

  add(body: Body): void {
    const { type }: { type?: unknown } = body;
    const hasOwnEntry =
      typeof type === 'string' && (this.#byType.size < MAX_TYPES || this.#byType.has(type));
    const counts = getOrAdd(this.#byType, hasOwnEntry ? type : OTHER_TYPES, createCounts);
    counts['msg-count']++;
    counts.bytes += measureBody(body);
  }

  result(): ByteCounts {
    const entries = [...this.#byType].map(([type, counts]) => [type, { ...counts }] as const);
    return {
      bytes: entries.reduce((sum, [, { bytes }]) => sum + bytes, 0),
      'by-type': Object.fromEntries(entries.toSorted(([, a], [, b]) => b.bytes - a.bytes)),
    };
  }
}

const createCounts = () => ({ 'msg-count': 0, bytes: 0 });

/**
 * Returns the length of a body's compact JSON in UTF-8 bytes. Full-state gossip sends long lists of
 * integers, and counting their digits is several times faster than serializing them.
 */
function measureBody(body: Body): number {
  const rest = { ...body };
  let bytes = 0;
  for (const name of Object.keys(body)) {
    const part = body[name];
    const itemBytes = Array.isArray(part) ? measureIntegers(part) : undefined;
    if (itemBytes === undefined) continue;
    bytes += itemBytes;
    rest[name] = [];
  }
  return bytes + Buffer.byteLength(stringifyExact(rest));
}

/** Counts the digits and commas of a list. Returns `undefined` if it has other characters. */
function measureIntegers(items: readonly unknown[]): number | undefined {
  let bytes = Math.max(0, items.length - 1);
  for (const item of items) {
    if (typeof item !== 'number' || item < 0 || !Number.isSafeInteger(item)) return undefined;
    bytes++;
    for (let limit = 10; item >= limit; limit *= 10) bytes++;
  }
  return bytes;
}
