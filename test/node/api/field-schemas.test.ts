import { afterEach, describe, expect, it, jest } from '@jest/globals';
import { type } from 'arktype';
import { defineProtocol, Json, message, reply, request, Type } from 'maelstate';
import { startNode } from 'maelstate/testing';
import * as v from 'valibot';
import { setup } from 'xstate';
import { z } from 'zod';

afterEach(() => void jest.restoreAllMocks());

/** Sends a value in the field `x`. Returns the fields that the machine gets, or the rejection. */
function receive(schema: object, x: unknown, declare: typeof message = request): unknown {
  const { decode } = defineProtocol({ put: declare({ x: schema }) });
  const body = JSON.parse(JSON.stringify({ type: 'put', msg_id: 1, x }));
  const result = decode({ src: 'n1', dest: 'n0', body });
  if ('text' in result) return `error ${result.code}: ${result.text}`;
  const { type: _, msg_id: __, ...fields } = result.body;
  return fields;
}

/** Makes a node send each value in the field `x` of a reply. Returns the fields and the node's log. */
async function sendReplies(shape: Parameters<typeof message>[0], values: unknown[]) {
  jest.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const schemas = defineProtocol({ get: request({}, shape) });
  const actions = reply(({ event }: any) => ({ x: values[event.body.index] }) as never);
  const node = startNode(setup({ schemas }).createMachine({ on: { get: { actions } } } as any));
  const sent: unknown[] = [];
  for (const index of values.keys()) sent.push((await node.ask({ type: 'get', index }))['x']);
  return { sent, logs: node.logs };
}

/** Sends a node one-way messages as JSON. Returns the fields that its machine gets, and its log. */
async function sendMessages(shape: Parameters<typeof message>[0], payloads: object[]) {
  jest.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const received: object[] = [];
  const actions = ({ event }: any) => {
    const { type: _, ...fields } = event.body;
    received.push(fields);
  };
  const schemas = defineProtocol({ put: message(shape) });
  const machine = setup({ schemas }).createMachine({ on: { put: { actions } } });
  const node = startNode(machine, { nodeIds: ['n0', 'n1'] });
  for (const payload of payloads)
    await node.tell(JSON.parse(JSON.stringify({ type: 'put', ...payload })));
  return { received, logs: node.logs };
}

const libraries = {
  Zod: {
    numbers: z.array(z.number()),
    optional: z.number().optional(),
    nullable: z.number().nullable(),
    withDefault: z.number().default(1),
    anything: z.unknown(),
    date: z.date(),
    dateOrNumber: z.union([z.object({ at: z.date() }), z.number()]),
    item: z.object({ id: z.string().trim(), at: z.date() }),
    parsed: z.string().transform(Number),
  },
  Valibot: {
    numbers: v.array(v.number()),
    optional: v.optional(v.number()),
    nullable: v.nullable(v.number()),
    withDefault: v.optional(v.number(), 1),
    anything: v.any(),
    date: v.date(),
    dateOrNumber: v.union([v.object({ at: v.date() }), v.number()]),
    item: v.object({ id: v.pipe(v.string(), v.trim()), at: v.date() }),
    parsed: v.pipe(v.string(), v.transform(Number)),
  },
  ArkType: {
    numbers: type('number[]'),
    optional: type('number').optional(),
    nullable: type('number | null'),
    withDefault: type('number').default(1),
    anything: type('unknown'),
    date: type('Date'),
    dateOrNumber: type({ at: 'Date' }).or('number'),
    item: type({ id: 'string.trim', at: 'Date', '+': 'delete' }),
    parsed: type('string.numeric.parse'),
  },
};

const rejection = (text: string) => expect.stringMatching(`^error 12: put: ${text}`);

describe.each(Object.entries(libraries))('a field with a schema from %s', (_, schemas) => {
  it.each([
    ['request', request],
    ['message', message],
  ])('is validated in a %s that has a msg_id', (__, declare) => {
    expect(receive(schemas.numbers, [1], declare)).toEqual({ x: [1] });
    expect(receive(schemas.numbers, [1, 'x'], declare)).toEqual(rejection('/x/1 .*number'));
    expect(receive(schemas.numbers, null, declare)).toEqual(rejection('/x '));
  });

  it('drops a one-way message exactly if it rejects the same request', async () => {
    const values = [undefined, null, 0, 'x', true, [1], ['y'], {}, new Date(0), Infinity];
    const payloads = values.map((x) => ({ x }));
    for (const schema of Object.values(schemas)) {
      const outcomes = values.map((x) => receive(schema, x));
      const { received, logs } = await sendMessages({ x: schema }, payloads);
      expect(received).toEqual(outcomes.filter((outcome) => typeof outcome !== 'string'));
      expect(logs).toHaveLength(values.length - received.length);
    }
  });

  it('drops a one-way message that does not match, with a warning', async () => {
    const payloads = [[1], [1, Infinity]].map((x) => ({ x }));
    expect(await sendMessages({ x: schemas.numbers, y: schemas.withDefault }, payloads)).toEqual({
      received: [{ x: [1], y: 1 }],
      logs: [expect.stringMatching(/^put: \/x\/1 .*number.*ignoring this message/)],
    });
  });

  it('gets its default in a one-way message', async () => {
    const result = await sendMessages({ x: schemas.withDefault }, [{}, { x: null }, { x: 0 }]);
    expect(result).toEqual({ received: [{ x: 1 }, { x: 1 }, { x: 0 }], logs: [] });
  });

  it('is still required in a one-way message', async () => {
    expect(await sendMessages({ x: schemas.numbers }, [{}])).toEqual({
      received: [],
      logs: [expect.stringContaining('required properties x')],
    });
  });

  it.each(['numbers', 'anything', 'date'] as const)('is required if it accepts %s', (name) => {
    expect(receive(schemas[name], undefined)).toEqual(rejection('.*required properties x'));
  });

  it('accepts only the JSON form of a date', () => {
    const x = new Date(0).toJSON();
    expect(receive(schemas.date, x)).toEqual({ x });
    for (const other of ['soon', 0, {}, null])
      expect(receive(schemas.date, other)).toEqual(rejection('/x '));
  });

  it('accepts a date in a union', () => {
    const x = { at: new Date(0).toJSON() };
    expect(receive(schemas.dateOrNumber, x)).toEqual({ x });
    expect(receive(schemas.dateOrNumber, true)).toEqual(rejection('/x '));
  });

  it('is omitted if it is optional and null', () => {
    expect(receive(schemas.optional, undefined)).toStrictEqual({});
    expect(receive(schemas.optional, null)).toStrictEqual({});
    expect(receive(schemas.nullable, null)).toEqual({ x: null });
    expect(receive(schemas.optional, 2)).toEqual({ x: 2 });
    expect(receive(schemas.optional, 'x')).toEqual(rejection('/x .*number'));
  });

  it('gets its default if it is omitted or null', () => {
    const received = [undefined, null, 0].map((x) => receive(schemas.withDefault, x));
    expect(received).toEqual([{ x: 1 }, { x: 1 }, { x: 0 }]);
  });

  it('causes one warning if replies do not match, but they are still sent', async () => {
    const values = [[1], [1, 'x'], ['y']];
    expect(await sendReplies({ x: schemas.numbers }, values)).toEqual({
      sent: values,
      logs: [expect.stringMatching(/"get_ok" was sent, but .*: \/x\/1 .*number/)],
    });
  });

  it('causes no warning for a reply that omits an optional value or encodes it', async () => {
    const { logs } = await sendReplies({ x: schemas.optional }, [undefined, { toJSON: () => 1 }]);
    expect(logs).toEqual([]);
  });

  it('reaches the machine as it was sent', () => {
    const item = { id: ' a ', at: new Date(0).toJSON(), undeclared: true };
    expect(receive(schemas.item, item)).toEqual({ x: item });
    expect(receive(schemas.item, { ...item, id: 1 })).toEqual(rejection('/x/(id|at) '));
    expect(receive(schemas.parsed, '5')).toEqual({ x: '5' });
  });
});

it.each([
  ['the outer type of a field', { x: z.array(z.string()) }],
  ['a TypeBox field', { x: Type.Number(), y: z.number().optional() }],
  ['a schema for the whole payload', z.object({ x: z.number() })],
])('a one-way message is rejected if it violates %s', async (_, shape) => {
  expect(await sendMessages(shape, [{ x: 'a' }])).toEqual({
    received: [],
    logs: [expect.stringContaining('ignoring this message')],
  });
});

it("a field's schema that coerces does not let another type through", () => {
  expect(receive(z.coerce.number(), 5)).toEqual({ x: 5 });
  expect(receive(z.coerce.number(), '5')).toEqual(rejection('/x must be number'));
  expect(receive(z.coerce.string(), undefined)).toEqual(rejection('.*required properties x'));
});

it("a field's default is JSON", () => {
  const schema = z.date().default(new Date(0));
  expect(receive(schema, undefined)).toEqual({ x: '1970-01-01T00:00:00.000Z' });
});

it("a field's default is not transformed", () => {
  const schema = z.string().default('a,b');
  const list = schema.transform((text) => text.split(','));
  expect([undefined, null].map((x) => receive(list, x))).toStrictEqual([{}, {}]);
});

it("a field is rejected if its schema contains another library's", () => {
  for (const schema of [v.object({ data: Json as never }), z.object({ data: Json as never })])
    expect(receive(schema, { data: 1 })).toEqual(rejection('/x is invalid: '));
  expect(receive(z.array(Json as never), [1])).toEqual(rejection('.*use only one library'));
});

it('a field inside Type.Optional can be omitted', () => {
  for (const schema of [z.number(), v.number()])
    expect(receive(Type.Optional(schema), undefined)).toEqual({});
});

it('a payload with Standard Schema fields still validates its TypeBox fields and msg_id', () => {
  const { decode } = defineProtocol({ put: request({ a: z.string(), b: Type.Integer() }) });
  const send = (fields: object) =>
    decode({ src: 'c1', dest: 'n0', body: { type: 'put', msg_id: 1, a: '', b: 1, ...fields } });
  expect(send({})).toMatchObject({ body: { a: '', b: 1 } });
  expect(send({ b: 0.5 })).toMatchObject({ text: expect.stringContaining('/b') });
  expect(send({ msg_id: 'x' })).toMatchObject({ text: expect.stringContaining('/msg_id') });
});

it.each([
  ['Valibot', v.pipe(v.string(), v.transform(JSON.parse))],
  ['Zod, which then returns a promise', z.string().transform((text) => JSON.parse(text))],
])("a message is rejected if a field's schema throws in %s", (_, schema) => {
  expect(receive(schema, '1')).toEqual({ x: '1' });
  expect(receive(schema, '{')).toEqual(rejection('/x is invalid: SyntaxError'));
});

it("a request is rejected if a field's schema fails with an empty list of issues", () => {
  const validate = (value: unknown) => (value === 1 ? { value } : { issues: [] });
  const schema = { '~standard': { version: 1, vendor: 'test', validate } };
  expect(receive(schema, 1)).toEqual({ x: 1 });
  expect(receive(schema, 2)).toEqual(rejection('/x is invalid'));
});

const fail = () => Promise.reject(new Error('down'));

it.each([
  ['Valibot', v.pipeAsync(v.string(), v.checkAsync(fail))],
  ['Zod', z.string().refine(async () => false)],
])('an asynchronous schema from %s fails the node, except in a reply', async (_, x) => {
  await expect(sendMessages({ x }, [{ x: 'a' }])).rejects.toThrow(
    'the field "x" of message type "put" is asynchronous',
  );
  expect(await sendReplies({ x }, ['a'])).toEqual({ sent: ['a'], logs: [] });
});

it('other schemas of a reply are only type-checked', async () => {
  for (const shape of [{ x: Type.Number() }, z.object({ x: z.number() })])
    expect(await sendReplies(shape, ['x'])).toEqual({ sent: ['x'], logs: [] });
});

describe('a request field whose schema names its type', () => {
  /** Returns a schema that has the form of Joi's. */
  const createSchema = (name: string, accepted: unknown[]) => {
    const validate = (value: unknown) =>
      accepted.includes(value) ? { value } : { issues: [{ message: 'is wrong' }] };
    return { type: name, '~standard': { version: 1, vendor: 'joi', validate } };
  };
  const [accepted, rejected] = [expect.any(Object), expect.stringMatching(/^error 12/)];

  it.each([
    ['optional', createSchema('string', ['a', undefined]), accepted, accepted],
    ['nullable', createSchema('string', ['a', null]), rejected, accepted],
    ['required', createSchema('string', ['a']), rejected, rejected],
    ['optional and untyped', createSchema('any', ['a', undefined]), accepted, accepted],
    ['required and untyped', createSchema('any', ['a']), rejected, rejected],
    ['coerced', z.coerce.string(), rejected, rejected],
  ])('can be omitted or null only as specified if it is %s', (_, schema, omitted, nullish) => {
    const results = [undefined, null, 'a', 5].map((x) => receive(schema, x));
    expect(results).toEqual([omitted, nullish, { x: 'a' }, rejected]);
  });

  it('gets its Valibot fallback if it is omitted', () => {
    expect(receive(v.fallback(v.number(), 1), undefined)).toEqual({ x: 1 });
    expect(receive(v.fallback(v.number(), 1), null)).toEqual(rejected);
  });
});
