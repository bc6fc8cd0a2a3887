import type { Log } from '../../api/log.ts';
import type { Body } from '../../wire/message.ts';

/** These limits keep the check cheap. */
const MAX_MESSAGES_PER_TYPE = 20;
const MAX_TYPES = 100;
const MAX_VALUES_PER_MESSAGE = 100;

/**
 * The label that identifies the warning. It is a stored format, because a report reads it from saved
 * logs and from the stderr of files that were built earlier. The text after the label can change.
 */
const formatLabel = (type: string, kind: string) => `Message "${type}" contains a ${kind} at `;

/** Matches the warning in a node's log. */
export const COLLECTION_WARNING = new RegExp(`${formatLabel('[^"\n]*', '(?:Set|Map)')}.*`);

/** Returns a function that warns, once per message type, if a body contains a `Set` or `Map`. */
export function createCollectionCheck(log: Log): (body: Body) => void {
  const checkedByType = new Map<string, number>();
  return (body) => {
    const checked = checkedByType.get(body.type) ?? 0;
    if (checked >= MAX_MESSAGES_PER_TYPE || checkedByType.size >= MAX_TYPES) return;
    const found = findCollection(body);
    checkedByType.set(body.type, found ? MAX_MESSAGES_PER_TYPE : checked + 1);
    if (!found) return;
    const fix = found.kind === 'Set' ? '[...set]' : 'Object.fromEntries(map)';
    log(
      `${formatLabel(body.type, found.kind)}${found.path}, which JSON encodes as {}. Send ${fix} instead.`,
      'warning',
    );
  };
}

/** Searches breadth first. It skips values that define their own JSON encoding, and all but the first item of an array. */
function findCollection(body: Body): { kind: 'Set' | 'Map'; path: string } | undefined {
  const queue: [path: string, value: unknown][] = [['', body]];
  for (const [path, value] of queue) {
    if (typeof value !== 'object' || value === null) continue;
    if ('toJSON' in value || 'toJsonText' in value) continue;
    if (value instanceof Set) return { kind: 'Set', path };
    if (value instanceof Map) return { kind: 'Map', path };
    const keys = Array.isArray(value) ? ['0'] : Object.keys(value);
    for (const key of keys.slice(0, MAX_VALUES_PER_MESSAGE - queue.length)) {
      queue.push([`${path}/${key}`, (value as Record<string, unknown>)[key]]);
    }
  }
  return undefined;
}
