/*
 * The functions that read the wall clock or generate random values, each with its replacement. The
 * simulator installs them for node code, and a test actor installs them for each step. This module
 * also runs in browsers.
 */

export interface TimeSource {
  /** Returns the time in milliseconds since the Unix epoch. */
  now(): number;
}

export interface RandomSource extends TimeSource {
  /** Returns a random number in [0, 1). */
  random(): number;
  /** Whether the variant digit of a UUID is always 8. */
  hasFixedUuidVariant?: boolean;
}

/** A replacement for the function `owner[name]`. */
export interface Fake<Source> {
  owner: any;
  name: string;
  /** The replacement behaves like `real` whenever `getSource` returns `undefined`. */
  create(real: any, getSource: () => Source | undefined): unknown;
}

/** Lists the fakes for `Date`, `Intl.DateTimeFormat`, and `Temporal.Now`. */
export const listClockFakes = (): Fake<TimeSource>[] => [
  { owner: globalThis, name: 'Date', create: createFakeDate },
  {
    owner: Intl.DateTimeFormat.prototype,
    name: 'formatToParts',
    create: (real, getSource) =>
      function formatToParts(this: Intl.DateTimeFormat, date: unknown) {
        return real.call(this, date ?? getSource()?.now());
      },
  },
  ...listTemporalFakes(),
];

/** Lists the fakes for `Math`, the global `crypto` object, or the `node:crypto` module. */
export const listRandomFakes = (owner: object | undefined): Fake<RandomSource>[] =>
  listMethodFakes<RandomSource>(owner, {
    random: (source) => source.random(),
    getRandomValues: fillRandomBytes,
    randomUUID: (source) => createUuid(source, 4),
    randomUUIDv7: (source) => createUuid(source, 7),
    randomBytes: (source, size: number, callback?: unknown) =>
      returnOrCallBack(fillRandomBytes(source, Buffer.alloc(size)), callback),
    randomInt: (source, ...args: [number, number?, unknown?]) => {
      const [from, to] = typeof args[1] === 'number' ? [args[0], args[1]] : [0, args[0]];
      return returnOrCallBack(from + Math.floor(source.random() * (to - from)), args.at(-1));
    },
  });

/** Lists a fake for each of these methods that `owner` has. A method receives the source first. */
export function listMethodFakes<Source>(
  owner: any,
  methods: Record<string, (source: Source, ...args: never[]) => unknown>,
): Fake<Source>[] {
  return Object.entries(methods)
    .filter(([name]) => typeof owner?.[name] === 'function')
    .map(([name, method]) => ({
      owner,
      name,
      create:
        (real, getSource) =>
        (...args: never[]) => {
          const source = getSource();
          return source ? method(source, ...args) : Reflect.apply(real, owner, args);
        },
    }));
}

function createFakeDate(RealDate: DateConstructor, getSource: () => TimeSource | undefined) {
  function FakeDate(...callArgs: unknown[]): Date | string {
    const source = getSource();
    if (!new.target) return source ? new RealDate(source.now()).toString() : RealDate();
    const args = source && callArgs.length === 0 ? [source.now()] : callArgs;
    return Reflect.construct(RealDate, args, new.target);
  }
  FakeDate.now = () => Math.floor(getSource()?.now() ?? RealDate.now());
  FakeDate.prototype = RealDate.prototype;
  for (const key of ['name', 'length'] as const)
    Object.defineProperty(FakeDate, key, { value: RealDate[key] });
  // Copying `parse` and `UTC` isn't enough, because Jest's fake `Date` only inherits them.
  return Object.setPrototypeOf(FakeDate, RealDate);
}

function listTemporalFakes(): Fake<TimeSource>[] {
  const { Now, Instant } = (globalThis as { Temporal?: any }).Temporal ?? {};
  const instant = (source: TimeSource) => Instant.fromEpochMilliseconds(Math.floor(source.now()));
  // The draft behind `--harmony-temporal` has `timeZone` instead of `timeZoneId`.
  const zonedDateTimeISO = (source: TimeSource, zone = Now.timeZoneId?.() ?? Now.timeZone()) =>
    instant(source).toZonedDateTimeISO(zone);
  return listMethodFakes<TimeSource>(Now, {
    instant,
    zonedDateTimeISO,
    plainDateTimeISO: (source, zone) => zonedDateTimeISO(source, zone).toPlainDateTime(),
    plainDateISO: (source, zone) => zonedDateTimeISO(source, zone).toPlainDate(),
    plainTimeISO: (source, zone) => zonedDateTimeISO(source, zone).toPlainTime(),
  });
}

function fillRandomBytes<A extends ArrayBufferView>(source: RandomSource, array: A): A {
  const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
  for (let index = 0; index < bytes.length; index++)
    bytes[index] = Math.floor(source.random() * 256);
  return array;
}

/** See RFC 9562, sections 5.4 and 5.7. Version 7 starts with a 48-bit timestamp. */
function createUuid(source: RandomSource, version: 4 | 7): string {
  const bytes = fillRandomBytes(source, new Uint8Array(16));
  bytes[6] = ((bytes[6] as number) & 0x0f) | (version << 4);
  bytes[8] = ((bytes[8] as number) & (source.hasFixedUuidVariant ? 0x0f : 0x3f)) | 0x80;
  const random = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
  const time = version === 7 ? Math.floor(source.now()).toString(16).padStart(12, '0') : '';
  return (time + random.slice(time.length)).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** Returns the result, or passes it to the callback on the next tick if there is a callback. */
function returnOrCallBack<T>(result: T, callback: unknown): T | undefined {
  if (typeof callback !== 'function') return result;
  process.nextTick(callback, null, result);
  return undefined;
}
