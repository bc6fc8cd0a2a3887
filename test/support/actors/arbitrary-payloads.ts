import fc from '../fast-check.ts';

/** Builds a packed value part by part, so that it can share parts that `pack` would never share. */
interface Builder {
  /** Adds a part and returns its reference. */
  add(part: unknown): number;
  /** Adds a part the first time that a group needs it. */
  share(name: string, create: () => unknown): number;
  /** The references to the members of the value that is being created. */
  members: number[];
  /** The reference to the previous value in the group. */
  previous: number | undefined;
  /** The length of the value's text, binary data, or empty slots. */
  size: number;
}

const toProperties = (members: number[], key = 'k') =>
  members.map((member, index) => [`${key}${index}`, member] as const);

const shareText = ({ share, size }: Builder) => share('text', () => 'x'.repeat(size));
const shareDigits = ({ share, size }: Builder) => share('digits', () => '9'.repeat(size));
const shareBuffer = ({ share, size }: Builder) =>
  share('buffer', () => ['ArrayBuffer', Buffer.alloc(size).toString('base64')]);

/** Returns the part for each kind of value. */
const kinds: Record<string, (builder: Builder) => unknown> = {
  array: ({ members }) => members,
  object: ({ members }) => Object.fromEntries(toProperties(members)),
  withoutPrototype: ({ members }) => ['null', ...toProperties(members).flat()],
  map: ({ members }) => ['Map', ...members.flatMap((member) => [member, member])],
  set: ({ members }) => ['Set', ...members],
  sparse: ({ members, size }) => [-7, size + members.length, ...[...members.entries()].flat()],
  error: ({ add, members }) => ['Error', add(Object.fromEntries(toProperties(members)))],
  copyOfCopy: ({ add, previous, size }) => [
    'Named',
    add([previous ?? add(Array(size).fill(-1)), add({})]),
  ],
  sharedName: (builder) => {
    const pair = builder.share('pair', () => [shareText(builder), builder.members[0] ?? -1]);
    return ['Entries', builder.add([pair])];
  },
  sharedElements: ({ add, share, members, size }) => {
    const elements = share('elements', () => [...members, ...Array(size).fill(-1)]);
    return ['Named', add([elements, add({})])];
  },
  sharedText: (builder) => [shareText(builder)],
  sharedEscapes: ({ share, size }) => [share('escapes', () => '\0'.repeat(size))],
  sharedBigInt: ({ share, size }) => [share('bigint', () => ['BigInt', '9'.repeat(size)])],
  sharedDigits: (builder) => ['BigInt', shareDigits(builder)],
  sharedUrl: ({ share, size }) => [share('url', () => ['URL', `http://a/${'é'.repeat(size)}`])],
  sharedQuery: ({ share, size }) => [
    share('query', () => ['URLSearchParams', `k=${'x'.repeat(size)}`]),
  ],
  sharedQueryObject: ({ share, size }) => [
    share('query', () => ['URLSearchParams', { k: 'x'.repeat(size) }]),
  ],
  boxedText: (builder) => ['Object', shareText(builder)],
  boxedBigInt: ({ share, size }) => ['Object', share('bigint', () => ['BigInt', '9'.repeat(size)])],
  view: (builder) => ['Uint8Array', shareBuffer(builder)],
  date: () => ['Date', '2026-01-01T00:00:00.000Z'],
};

/** `count` values of one kind. Each refers to a value in each of the `targets`, which are groups. */
interface Group {
  kind: string;
  count: number;
  size: number;
  targets: readonly number[];
}

/** Generates the groups of a packed value. A group can refer to any group, so there are cycles. */
export const payloadGroups: fc.Arbitrary<Group[]> = fc.array(
  fc.record({
    kind: fc.constantFrom(...Object.keys(kinds)),
    count: fc.constantFrom(1, 2, 12, 300, 2000),
    size: fc.constantFrom(1, 20, 1000, 10_000),
    targets: fc.oneof(fc.constant([]), fc.array(fc.nat(), { maxLength: 6 })),
  }),
  { minLength: 1, maxLength: 4 },
);

/** The largest group of each kind. A few random runs would miss most of them. */
export const largestGroups = Object.keys(kinds).map((kind): Group[] => [
  { kind, count: 2000, size: 10_000, targets: [] },
]);

/** Returns a packed array of all values in the groups. */
export function toPackedText(groups: readonly Group[]): string {
  const parts: unknown[] = [undefined];
  const add = (part: unknown) => parts.push(part) - 1;
  const references = groups.map(({ count }) => Array.from({ length: count }, () => add(null)));
  parts[0] = references.flat();
  for (const [groupIndex, { kind, size, targets }] of groups.entries()) {
    const shared = new Map<string, number>();
    const share = (name: string, create: () => unknown) => {
      if (!shared.has(name)) shared.set(name, add(create()));
      return shared.get(name) as number;
    };
    for (const [index, reference] of references[groupIndex]?.entries() ?? []) {
      const members = targets.map((target, offset) => {
        const candidates = references[target % groups.length] as number[];
        return candidates[(index + offset) % candidates.length] as number;
      });
      const previous = references[groupIndex]?.[index - 1];
      parts[reference] = kinds[kind]?.({ add, share, members, previous, size });
    }
  }
  return JSON.stringify(parts);
}
