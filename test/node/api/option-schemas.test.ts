import { describe, expect, it } from '@jest/globals';
import { type as arkType } from 'arktype';
import { defineNode, defineProtocol, Type } from 'maelstate';
import * as v from 'valibot';
import { setup } from 'xstate';
import { z } from 'zod';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { startNode } from '../../../src/testing.ts';

const machine = setup({ schemas: defineProtocol({}) }).createMachine({ id: 'tuned' });

/** Defines a node, and returns functions that return the options that its machine gets. */
function define(options: object) {
  let received: unknown;
  const node = defineNode({
    options: options as never,
    machine: (values) => ((received = values), machine),
  });
  return {
    parse(...args: string[]) {
      parseNodeArguments(node, args, () => {});
      return received;
    },
    start(values: Record<string, unknown>) {
      startNode(node, { options: values });
      return received;
    },
  };
}

const zod = {
  fanout: z.number().min(1).default(4),
  name: z.string().default('a'),
  mode: z.enum(['push', 'pull']).default('push'),
  eager: z.boolean().default(false),
};
const valibot = {
  fanout: v.optional(v.pipe(v.number(), v.minValue(1)), 4),
  name: v.optional(v.string(), 'a'),
  mode: v.optional(v.picklist(['push', 'pull']), 'push'),
  eager: v.optional(v.boolean(), false),
};
const ark = {
  fanout: arkType('number >= 1').default(4),
  name: arkType('string').default('a'),
  mode: arkType("'push' | 'pull'").default('push'),
  eager: arkType('boolean').default(false),
};

describe.each([
  ['Zod fields', zod],
  ['a Zod object', z.object(zod)],
  ['Valibot fields', valibot],
  ['a Valibot object', v.object(valibot)],
  ['ArkType fields', ark],
  ['an ArkType object', arkType(ark)],
  ['TypeBox and Zod fields', { ...zod, fanout: Type.Number({ minimum: 1, default: 4 }) }],
])('options that are %s', (_, options) => {
  const defaults = { fanout: 4, name: 'a', mode: 'push', eager: false };

  it('give the machine their defaults, and the values of flags and tests', () => {
    const { parse, start } = define(options);
    expect(parse()).toEqual(defaults);
    expect(parse(...'--fanout 2 --name 7 --mode pull --eager'.split(' '))).toEqual({
      fanout: 2,
      name: '7',
      mode: 'pull',
      eager: true,
    });
    expect(start({ fanout: 9 })).toEqual({ ...defaults, fanout: 9 });
  });

  it('reject invalid values', () => {
    const { parse, start } = define(options);
    expect(() => parse('--fanout', '0')).toThrow(/--fanout.*'0' is invalid.*1/);
    expect(() => parse('--mode', 'both')).toThrow(/--mode.*'both' is invalid/);
    expect(() => start({ fanout: '2' })).toThrow(/Invalid options/);
  });
});

it.each([
  ['Zod', z.array(z.number()).default([])],
  ['Valibot', v.optional(v.array(v.number()), [])],
  ['TypeBox', Type.Array(Type.Number(), { default: [] })],
])('parses a list of numbers with a %s schema', (_, delays) => {
  expect(define({ delays }).parse('--delays', '5,20')).toEqual({ delays: [5, 20] });
});

it("parses a Boolean whose schema doesn't reveal its type", () => {
  const { parse } = define({ eager: v.optional(v.boolean()) });
  expect(parse('--eager', 'false')).toEqual({ eager: false });
});

it('applies the transform of an option once', () => {
  const { parse } = define({
    delay: z
      .number()
      .transform((seconds) => seconds * 1000)
      .prefault(1),
  });
  expect(parse()).toEqual({ delay: 1000 });
  expect(parse('--delay', '1000')).toEqual({ delay: 1_000_000 });
});

it('checks a rule about several options', () => {
  const range = z.object({ min: z.number().default(1), max: z.number().default(2) });
  const { parse } = define(range.refine(({ min, max }) => min < max, 'min must be below max'));
  expect(() => parse('--min', '3')).toThrow('Invalid node options: min must be below max');
});

it('rejects an option schema that is required or asynchronous', () => {
  expect(() => define({ fanout: z.number() })).toThrow(/"fanout" has no default/);
  expect(() =>
    define({
      fanout: z
        .number()
        .default(1)
        .refine(async () => true),
    }),
  ).toThrow(/asynchronous/);
});

it('types the options and the children', () => {
  const typed: { fanout: number; mode: 'push' | 'pull'; name: string }[] = [];
  const node = defineNode({
    options: { fanout: zod.fanout, mode: ark.mode, name: Type.String({ default: 'a' }) },
    machine: (options) => (typed.push(options), machine),
  });
  defineNode({ options: z.object(zod), machine: (options) => (typed.push(options), machine) });
  expect(typed).toMatchObject([{ fanout: 4 }, { fanout: 4 }]);
  expect(startNode(node).snapshot.children['link']?.getSnapshot()).toBeUndefined();
});
