/**
 * Like `JSON.stringify`, but accepts any value that a context can hold. Sets and maps become
 * arrays, and a bigint, a regular expression, an error, or a circular reference becomes a string.
 */
export function stringifyForDisplay(value: unknown, indent?: number): string {
  /** The objects that contain the current value, before and after they were replaced. */
  const ancestors: { original: object; replaced: unknown }[] = [];
  function replace(this: unknown, _key: string, item: unknown): unknown {
    if (typeof item === 'bigint') return `${item}n`;
    if (typeof item !== 'object' || item === null) return item;
    while (ancestors.length > 0 && ancestors.at(-1)?.replaced !== this) ancestors.pop();
    if (ancestors.some(({ original }) => original === item)) return '[Circular]';
    // `instanceof` fails for objects from another realm, such as a Jest test.
    const kind = Object.prototype.toString.call(item).slice('[object '.length, -1);
    if (kind === 'RegExp' || kind === 'Error') return String(item);
    const replaced = kind === 'Set' || kind === 'Map' ? [...(item as Set<unknown>)] : item;
    ancestors.push({ original: item, replaced });
    return replaced;
  }
  return JSON.stringify(value, replace, indent) ?? '';
}
