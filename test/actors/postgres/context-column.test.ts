import { expect, it } from '@jest/globals';
import fc from 'fast-check';
import { createMachine } from 'xstate';
import {
  deserializeActorState,
  serializeActorState,
} from '../../../src/actors/state/persisted-actor.ts';
import { toDisplayJson } from '../../../src/actors/values/display.ts';
import { toActorRow, toJsonb } from '../../../src/actors/postgres/tables/rows.ts';
import { jsonWithDates } from '../values/arbitraries.ts';

const machine = createMachine({});
const describeContext = ({ text }: { text: string }) =>
  toDisplayJson(deserializeActorState(machine, text).snapshot.context);

it('the context column holds the displayed context, in each of the three stored formats', () => {
  const formats = new Set<string>();
  fc.assert(
    fc.property(jsonWithDates, fc.boolean(), (context, allowTaggedJson) => {
      const text = serializeActorState(machine, { snapshot: { context } }, 'a', allowTaggedJson);
      formats.add(text[0]!);
      const row = toActorRow({ describeContext } as never, 'a', { text } as never);
      expect(toJsonb(row[3])).toBe(toJsonb(describeContext({ text })));
    }),
    { numRuns: 1000 },
  );
  expect(formats.size).toBe(3);
});

it('toJsonb replaces only NUL and lone surrogates', () => {
  const unit = fc.constantFrom('\0', '\u0001', '\uD800', '\uDFFF', '\\', 'u0000');
  fc.assert(
    fc.property(fc.string({ unit, maxLength: 3 }), (text) => {
      const expected = Buffer.from(text).toString().replaceAll('\0', '\uFFFD');
      expect(JSON.parse(toJsonb(text))).toBe(expected);
    }),
  );
});
