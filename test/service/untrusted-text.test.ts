import { PassThrough } from 'node:stream';
import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { createMachine, log, sendTo } from 'xstate';
import { escapeLogMessage } from '../../src/node/runtime/log-text.ts';
import { RpcError } from '../../src/node/api/rpc-error.ts';
import { createLog } from '../../src/node/runtime/log.ts';
import { PromiseMetrics } from '../../src/actors/host/environment/promise-metrics.ts';
import { actorRef } from '../../src/actors/api/reference.ts';
import { sendEvents } from '../../src/actors/http/event-stream.ts';
import { formatPrometheusText } from '../../src/service/common/metric.ts';

const RAW = 'a\u001B[2J\r\n\u009B\u202Eb';
const ESCAPED = String.raw`a\u001b[2J\r\n\u009b\u202eb`;

/** A sample in the Prometheus text format, in which a label value has only three escapes. */
const SAMPLE = /^\w+(\{(\w+="([^"\\\n]|\\[\\"n])*",?)*\})? \S+$/;

const parseSamples = (text: string) => text.split('\n').filter((line) => /^[^#]/.test(line));

function formatEvents(...events: string[]): string[] {
  const samples = events.map((event) => ({ labels: { event }, value: 1 }));
  return parseSamples(
    formatPrometheusText([{ name: 'maelstate_x', type: 'counter', help: 'Help.', samples }]),
  );
}

test.each([
  ['a"b\\c\nd', String.raw`a\"b\\c\nd`],
  ['a\tb', 'a\tb'],
  ['a\u001B\rb', String.raw`a\\u001b\\rb`],
  ['é😀', 'é😀'],
])('the label value %j is escaped in the Prometheus format', (value, escaped) => {
  expect(formatEvents(value)).toEqual([`maelstate_x{event="${escaped}"} 1`]);
});

test('label values that are exported as the same text form one series', () => {
  const long = 'x'.repeat(200);
  expect(formatEvents('\uD800', '\uD801', `${long}a`, `${long}b`)).toEqual([
    'maelstate_x{event="\uFFFD"} 2',
    `maelstate_x{event="${long}…"} 2`,
  ]);
});

test('promise names beyond the first 200 share one label value', () => {
  const calls = new PromiseMetrics();
  for (let index = 0; index < 250; index++) calls.getCounters(`job-${index}`).running++;
  const running = parseSamples(formatPrometheusText(calls.metrics)).filter((line) =>
    line.includes('_running'),
  );
  expect(running).toHaveLength(201);
  expect(running.at(-1)).toBe('maelstate_promises_running{promise="(other)"} 50');
});

test('control characters in names corrupt neither the metrics nor the log of a service', async () => {
  const target = actorRef(`${RAW}\t`, '1');
  const machine = createMachine({
    id: 'order',
    initial: RAW,
    states: { [RAW]: { on: { go: { actions: [log(RAW), sendTo(target, { type: RAW })] } } } },
  });
  const logged: string[] = [];
  const orders = await serve(machine, { id: 'n"0', log: (text) => void logged.push(text) });
  await orders.send(RAW, { type: 'go' });
  const response = await orders.fetch(new Request('http://shop.example/metrics'), () => true);
  const samples = parseSamples(await response.text());
  await orders.close();
  expect(samples.filter((line) => line.includes('[2J'))).toHaveLength(2); // the state and the event
  expect(samples.filter((line) => !SAMPLE.test(line))).toEqual([]);
  expect(logged).toContain(`order: ${ESCAPED}: ${ESCAPED}`);
  expect(logged.filter((line) => /\p{Cc}/u.test(line))).toEqual([]);
});

test('a log message keeps only stack frames on separate lines', () => {
  expect(escapeLogMessage('Error: a\nforged\n    at main (a.ts:1:1)')).toBe(
    'Error: a\\nforged\n    at main (a.ts:1:1)',
  );
});

test('the text log escapes terminal controls, and the JSON log preserves the message', () => {
  const stream = new PassThrough({ encoding: 'utf8' });
  createLog(stream)('a\u001B[2J\r\nb');
  expect(stream.read()).toBe('a\\u001b[2J\\r\nb\n');
  createLog(stream, true)(RAW);
  const line = stream.read() as string;
  expect(line).toContain(ESCAPED);
  expect(JSON.parse(line).text).toBe(RAW);
});

test('an error message cannot add fields to an event stream', async () => {
  async function* events() {
    yield [{ id: 1, data: { name: RAW } }];
    throw new RpcError('abort', 'x\rdata: forged\r\r');
  }
  expect(await (await sendEvents(events())).text()).toBe(
    `id: 1\ndata: {"name":"${ESCAPED}"}\n\n: x\\rdata: forged\\r\\r\n\n`,
  );
});
