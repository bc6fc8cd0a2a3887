/**
 * Returns an own property of `record`, or `undefined`. Inherited properties such as `constructor`
 * are ignored.
 */
export function getOwnProperty<T>(
  record: Readonly<Record<string, T>>,
  name: string,
): T | undefined {
  return Object.hasOwn(record, name) ? record[name] : undefined;
}
