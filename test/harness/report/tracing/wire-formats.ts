import type { WireFormat } from './traced-run.ts';

/** Forwards each new value at once to the other neighbors. */
export const flood =
  (encode: (value: number, count: number) => object, decode: (body: any) => number): WireFormat =>
  (self) => ({
    stored(value, from) {
      const dests = self.neighbors.filter((dest) => dest !== from);
      self.send(dests, { type: 'push', ...encode(value, self.values.size) });
    },
    push: (body, from) => self.store(decode(body), from),
  });

/** Sends the values that are new since the last tick to all neighbors. */
const batch =
  (
    encode: (values: number[], count: number) => object,
    decode: (body: any) => number[],
  ): WireFormat =>
  (self) => {
    let count = 0;
    return {
      tick() {
        const values = [...self.values].slice(count);
        if (values.length > 0)
          self.send(self.neighbors, { type: 'push', ...encode(values, count) });
        count = self.values.size;
      },
      push: (body) => decode(body).forEach((value) => self.store(value)),
    };
  };

/** Adds handlers to a format, or replaces them. */
export const extend =
  (format: WireFormat, extension: WireFormat): WireFormat =>
  (self) => ({ ...format(self), ...extension(self) });

/** Announces each new value, and sends it on request. */
export const announce =
  (encode: (value: number) => object, decode: (body: any) => number): WireFormat =>
  (self) => ({
    stored: (value) => self.send(self.neighbors, { type: 'have', ids: [value] }),
    have: ({ ids }, from) => self.values.has(ids[0]) || self.send(from, { type: 'want', ids }),
    want: ({ ids }, from) => self.send(from, { type: 'push', ...encode(ids[0]) }),
    push: (body, from) => self.store(decode(body), from),
  });

export const plain = [(value: number) => ({ value }), ({ value }: any) => value] as const;
export const base64 = [
  (value: number) => ({ data: btoa(String(value)) }),
  ({ data }: any) => Number(atob(data)),
] as const;

const fullState: WireFormat = (self) => ({
  tick: () => self.send(self.neighbors, { type: 'sync', all: [...self.values] }),
  sync: ({ all }) => all.forEach((value: number) => self.store(value)),
});

/** The formats that list values, so that a report can give exact times. */
export const VISIBLE_FORMATS: Record<string, WireFormat> = {
  'a field that clients also use': flood(
    (message) => ({ message }),
    ({ message }) => message,
  ),
  'a field with another name': flood(...plain),
  'a field next to a counter': flood(
    (v, seq) => ({ v, seq }),
    ({ v }) => v,
  ),
  'a nested object': flood(
    (value) => ({ rumor: { value, é: '✓' } }),
    ({ rumor }) => rumor.value,
  ),
  'a pair': flood(
    (value) => ({ entry: ['n0', value] }),
    ({ entry }) => entry[1],
  ),
  'a list': batch(
    (values) => ({ values }),
    ({ values }) => values,
  ),
  'a list of objects with sequence numbers': batch(
    (values, count) => ({ entries: values.map((data, index) => ({ seq: count + index, data })) }),
    ({ entries }) => entries.map(({ data }: any) => data),
  ),
  'a list of tuples': batch(
    (values, count) => ({ rows: values.map((value, index) => [count + index, value]) }),
    ({ rows }) => rows.map(([, value]: number[]) => value),
  ),
  'the keys of a map': batch(
    (values) => ({ set: Object.fromEntries(values.map((value) => [value, true])) }),
    ({ set }) => Object.keys(set).map(Number),
  ),
  'the values of a map': batch(
    (values) => ({ items: Object.fromEntries(values.map((value) => [`id-${value}`, value])) }),
    ({ items }) => Object.values(items),
  ),
  'the full state': fullState,
  'the full state next to a counter': extend(fullState, (self) => {
    let round = 1000;
    return {
      tick: () => self.send(self.peers, { type: 'sync', all: [...self.values], round: round++ }),
    };
  }),
  'messages whose acknowledgments repeat them': extend(flood(...plain), (self) => ({
    push({ value }, from) {
      self.store(value, from);
      self.send(from, { type: 'ack', value });
    },
  })),
  'messages next to a list of counts': extend(flood(...plain), (self) => ({
    tick: () => self.send(self.peers, { type: 'status', counts: [0, self.values.size] }),
  })),
  'payloads that follow an announcement': announce(...plain),
};

/** Lists all values on each tick, and sends the missing ones in an encoded form on request. */
const pullAfterDigest =
  (
    type: string,
    encode: (values: number[]) => object,
    decode: (body: any) => number[],
  ): WireFormat =>
  (self) => {
    const receive = (body: any, from: string) => {
      if (body.data !== undefined) decode(body).forEach((value) => self.store(value));
      const missing = body.ids?.filter((id: number) => !self.values.has(id)) ?? [];
      if (missing.length > 0) self.send(from, { type: 'want', mask: btoa(String(missing)) });
    };
    return {
      tick: () => self.send(self.neighbors, { type: 'have', ids: [...self.values] }),
      want: ({ mask }, from) =>
        self.send(from, { type, ...encode(atob(mask).split(',').map(Number)) }),
      have: receive,
      push: receive,
    };
  };

const base64List = [
  (values: number[]) => ({ data: btoa(String(values)) }),
  ({ data }: any) => atob(data).split(',').map(Number),
] as const;

/** The formats in which a digest lists values that travel in an encoded form. */
export const DIGEST_FORMATS: Record<string, WireFormat> = {
  'encoded payloads that follow an announcement': announce(...base64),
  'base64 that follows a digest': pullAfterDigest('push', ...base64List),
  'base64 in the message type of the digest': pullAfterDigest('have', ...base64List),
  'a numeric bitmap that follows a digest': pullAfterDigest(
    'push',
    (values) => ({ data: values.reduce((bits, value) => bits + 2 ** value, 0) }),
    ({ data }) => [...data.toString(2)].toReversed().flatMap((bit, i) => (bit === '1' ? i : [])),
  ),
  'base64 that precedes a digest': extend(flood(...base64), (self) => ({
    tick: () => self.send(self.neighbors, { type: 'have', ids: [...self.values] }),
  })),
};

/** The formats in which no field shows when a value arrives. */
export const HIDDEN_FORMATS: Record<string, WireFormat> = {
  base64: flood(...base64),
  strings: flood(
    (value) => ({ value: `${value}` }),
    ({ value }) => Number(value),
  ),
  'half-open ranges': batch(
    (values) => ({
      ranges: values
        .filter((value) => !values.includes(value - 1))
        .map((from) => {
          let to = from;
          while (values.includes(to)) to++;
          return [from, to];
        }),
    }),
    ({ ranges }) =>
      ranges.flatMap(([from, to]: [number, number]) =>
        Array.from({ length: to - from }, (_, index) => from + index),
      ),
  ),
  'a bitmap': batch(
    (values) => ({
      bits: values.reduce((bits, value) => bits | (1n << BigInt(value)), 0n).toString(2),
    }),
    ({ bits }) => [...bits].toReversed().flatMap((bit, value) => (bit === '1' ? value : [])),
  ),
  'two fields that always agree': flood(
    (value) => ({ id: value, value }),
    ({ value }) => value,
  ),
};

/**
 * The formats in which a message lists a value before its receiver has it. Only a read between
 * those two moments shows that, and a run with few successful reads may have none.
 */
export const MISLEADING_FORMATS: Record<string, WireFormat> = {
  'messages that are applied at the next tick': extend(flood(...plain), (self) => {
    const inbox: [number, string][] = [];
    return {
      push: ({ value }, from) => inbox.push([value, from]),
      tick: () => inbox.splice(0).forEach(([value, from]) => self.store(value, from)),
    };
  }),
};
