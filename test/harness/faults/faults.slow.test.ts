import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { defineProtocol, Json, replyTo, request } from 'maelstate';
import { type AnyStateMachine, assign, createMachine } from 'xstate';
import { type Fault, type HistoryEvent, type SimulatedTest, simulate } from 'maelstate/testing';
import simpleGossip from '../../support/nodes/flood.ts';
import { SIMULATION_EPOCH_MS } from '../../../src/harness/cluster/time/clock.ts';
import beacon from '../../support/charts/beacon.ts';
import { nemesisEvents } from '../../support/simulated-test.ts';

/** A received message with its sequence number on the link. Times are in milliseconds. */
interface ReceivedMessage {
  src: string;
  dest: string;
  number: number;
  sentAt: number;
  heardAt: number;
}

const LATENCY_MS = 10;
/**
 * The start and end of each fault, in seconds. Each link carries `MESSAGES` messages in this
 * window.
 */
const window = { from: 2.05, to: 6.05 };
const MESSAGES = 40;

/**
 * Runs three nodes that message each other 10 times per second for 8 seconds, and returns the
 * received messages.
 */
async function runBeacons(schedule: Fault[], more: Partial<SimulatedTest> = {}) {
  const outcome = await simulate({
    node: beacon,
    workload: 'echo',
    nodeCount: 3,
    timeLimit: 8,
    rate: 50,
    latency: LATENCY_MS,
    schedule,
    ...more,
  });
  const receivedMessages = outcome.logs.map(({ node, text }): ReceivedMessage => {
    const { sentAt, heardAt, ...fields } = JSON.parse(text);
    const [sent, received] = [sentAt, heardAt].map((time) => time - SIMULATION_EPOCH_MS);
    return { dest: node, ...fields, sentAt: sent, heardAt: received };
  });
  const during = receivedMessages.filter(({ sentAt }) => sentAt > 2050 && sentAt <= 6050);
  /** Returns the latency of each message that was sent on a link during the fault window. */
  const link = (src: string, dest: string) =>
    during
      .filter((message) => message.src === src && message.dest === dest)
      .map(({ sentAt, heardAt }) => heardAt - sentAt);
  const { affected } = outcome.results.nemesis as { affected: Record<string, number> };
  return { ...outcome, heard: receivedMessages, during, link, affected };
}

/** A node that takes 3 seconds per reply and supports only one client. */
const slowEcho = createMachine({
  schemas: defineProtocol({ echo: request({ echo: Json }) }),
  context: { asked: null },
  initial: 'idle',
  states: {
    idle: { on: { echo: { target: 'busy', actions: assign({ asked: ({ event }) => event }) } } },
    busy: {
      after: {
        3000: {
          target: 'idle',
          actions: replyTo(
            ({ context }) => context.asked as never,
            ({ context }) => ({ echo: (context.asked as any).body.echo }) as never,
          ),
        },
      },
    },
  },
} as never) as unknown as AnyStateMachine;

const normalLatencies = Array.from({ length: MESSAGES }, () => LATENCY_MS);
const cuts = { shape: 'one', cuts: { n0: ['n1'] } };
const allLinks = 6 * MESSAGES;

type BeaconRun = Awaited<ReturnType<typeof runBeacons>>;

function expectOneWayCut({ link, affected }: BeaconRun): void {
  expect([link('n1', 'n0'), link('n0', 'n1'), link('n2', 'n0')]).toEqual([
    [],
    normalLatencies,
    normalLatencies,
  ]);
  expect(Object.values(affected)).toEqual([MESSAGES]);
}

const oneWay = 'drops only the messages on blocked links';

/**
 * Each fault, a description of its effect on messages between nodes, and an assertion for that
 * effect.
 */
const effects: [Fault, what: string, (beaconRun: BeaconRun) => void][] = [
  [{ kind: 'partition', ...window, ...cuts }, oneWay, expectOneWayCut],
  [{ kind: 'one-way', ...window, ...cuts }, oneWay, expectOneWayCut],
  [
    { kind: 'loss', ...window, probability: 0.5 },
    'drops a fraction of the messages',
    ({ during, affected }) => {
      expect(Math.abs(during.length - allLinks / 2)).toBeLessThan(allLinks / 6);
      expect(affected).toEqual({ loss: allLinks - during.length });
    },
  ],
  [
    { kind: 'loss', ...window, messages: [{ src: 'n0', dest: 'n1', nth: 3 }] },
    'drops exactly the listed messages',
    ({ heard: receivedMessages, link, affected }) => {
      expect(link('n0', 'n1')).toHaveLength(MESSAGES - 1);
      const numbers = receivedMessages.filter(({ src, dest }) => src === 'n0' && dest === 'n1');
      expect(numbers.map(({ number }) => number)).not.toContain(20 + 3);
      expect(affected).toEqual({ loss: 1 });
    },
  ],
  [
    { kind: 'duplicate', ...window, probability: 0.5, delayMs: 50 },
    'duplicates a fraction of the messages within the maximum delay',
    ({ during, affected }) => {
      expect(during).toHaveLength(allLinks + (affected.duplicate as number));
      const late = during.map(({ sentAt, heardAt }) => heardAt - sentAt - LATENCY_MS);
      expect(Math.max(...late)).toBeGreaterThan(40);
      expect(Math.max(...late)).toBeLessThanOrEqual(50);
    },
  ],
  [
    { kind: 'reorder', ...window, probability: 0.5, delayMs: 500 },
    'delays messages so that they arrive out of order',
    ({ during }) => {
      expect(during).toHaveLength(allLinks);
      const linkMessages = during.filter(({ src, dest }) => src === 'n0' && dest === 'n1');
      const overtaken = linkMessages.filter(
        ({ number }, index) => number > (linkMessages[index + 1]?.number ?? Infinity),
      );
      expect(overtaken.length).toBeGreaterThan(5);
    },
  ],
  [
    { kind: 'slow', ...window, nodes: ['n0'], delayMs: 300 },
    'delays all messages to and from a node by a fixed time',
    ({ link, affected }) => {
      const late = normalLatencies.map((ms) => ms + 300);
      expect([link('n0', 'n1'), link('n1', 'n0'), link('n1', 'n2')]).toEqual([
        late,
        late,
        normalLatencies,
      ]);
      expect(affected).toEqual({ slow: 4 * MESSAGES });
    },
  ],
  [
    { kind: 'pause', ...window, nodes: ['n0'] },
    'suspends a node and delivers its queued messages afterward',
    ({ link, affected, messages }) => {
      const sentWhilePaused = messages.filter(
        ({ src, seconds }) => src === 'n0' && seconds > 2.05 && seconds < 6.05,
      );
      expect(sentWhilePaused).toEqual([]);
      expect(link('n1', 'n0')).toHaveLength(MESSAGES);
      expect(affected).toEqual({ pause: 1 });
    },
  ],
  [
    { kind: 'kill', ...window, nodes: ['n0'] },
    'stops a node and restarts it with empty memory',
    ({ link, heard: receivedMessages, affected }) => {
      expect([link('n0', 'n1'), link('n1', 'n0')]).toEqual([[], []]);
      expect(receivedMessages.findLast(({ src }) => src === 'n0')?.number).toBeLessThanOrEqual(20);
      expect(affected).toEqual({ kill: 1 });
    },
  ],
];

describe('fault injection', () => {
  it.each(
    effects.map(([fault, what, assertEffect]) => [fault.kind, what, fault, assertEffect] as const),
  )('%s %s, and does not affect client connections', async (_kind, _what, fault, assertEffect) => {
    const beaconRun = await runBeacons([fault]);
    assertEffect(beaconRun);
    const { heard: receivedMessages, history, valid, summary } = beaconRun;
    const later = receivedMessages.filter(({ sentAt }) => sentAt > 7000 && sentAt <= 7900);
    expect(later.map(({ sentAt, heardAt }) => heardAt - sentAt)).toEqual(
      Array.from({ length: 6 * 9 }, () => LATENCY_MS),
    );
    const isDown = fault.kind === 'pause' || fault.kind === 'kill';
    const failed = history.filter(({ type }) => type === 'fail' || type === 'info');
    expect(failed.filter(({ process }) => !isDown && process !== 'nemesis')).toEqual([]);
    expect([valid, summary]).toEqual([true, summary]);
  });

  it('combines overlapping faults of the same kind', async () => {
    const slow = { kind: 'slow', ...window, delayMs: 300 } as const;
    const { link } = await runBeacons([
      { ...slow, nodes: ['n0'] },
      { ...slow, nodes: ['n1'] },
    ]);
    expect(link('n0', 'n1')).toEqual(normalLatencies.map((ms) => ms + 600));
    const pauses: Fault[] = [
      { kind: 'pause', ...window, to: 4, nodes: ['n0'] },
      { kind: 'pause', ...window, from: 3, nodes: ['n0'] },
    ];
    // The node sends one message when it resumes.
    expect((await runBeacons(pauses)).link('n0', 'n1')).toHaveLength(1);
  });

  it.each([
    ['blocks no links', { kind: 'partition', ...window, shape: 'one', cuts: {} }],
    ['starts after the time limit', { kind: 'loss', from: 9, to: 10, probability: 1 }],
    ['is too short to drop a message', { kind: 'loss', from: 2.01, to: 2.02, probability: 1 }],
    ['pauses an idle node', { kind: 'pause', from: 2.01, to: 2.011, nodes: ['n0'] }],
  ] as [string, Fault][])('gives no verdict after a fault that %s', async (_, fault) => {
    const test = { node: beacon, workload: 'echo', nodeCount: 3, schedule: [fault] };
    const { valid, results } = await simulate({ ...test, timeLimit: 8, rate: 0.1 });
    expect([valid, results['valid?']]).toEqual(['unknown', true]);
    expect(results.findings).toMatchObject([
      { type: 'untested', evidence: [{ fault: fault.kind }] },
    ]);
  });

  it.each(['kill', 'pause'] as const)(
    'counts a %s as effective when it delays or prevents a reply to a client',
    async (kind) => {
      const schedule: Fault[] = [{ kind, from: 1, to: 2, nodes: ['n0'] }];
      const { results } = await simulate({
        node: slowEcho,
        workload: 'echo',
        nodeCount: 1,
        timeLimit: 5,
        schedule,
      });
      expect(results.nemesis?.affected).toEqual({ [kind]: 1 });
    },
  );

  it('ends all faults with the workload and starts none afterward', async () => {
    const schedule = effects.map(([fault]): Fault => ({ ...fault, to: 1000 }));
    const late: Fault = { kind: 'pause', from: 500, to: 600, nodes: ['n0'] };
    const { history } = await simulate({
      node: simpleGossip,
      workload: 'broadcast',
      timeLimit: 5,
      schedule: [...schedule, late],
    });
    const events = nemesisEvents(history);
    const ends = events.filter(([, , value]) => String(value).endsWith('-healed'));
    expect(ends.map(([seconds]) => seconds)).toEqual(schedule.map(() => 5));
    expect(events).toHaveLength(4 * schedule.length);
    const final = history.filter((event) => event['final?'] && event.type === 'ok');
    expect(final).toHaveLength(5);
  });

  it("records nemesis operations in Maelstrom's history format", async () => {
    const file = join(import.meta.dirname, '../conformance/partition-recovers/history.ndjson');
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
    const recorded = lines
      .map((line) => JSON.parse(line) as HistoryEvent)
      .filter(({ process }) => process === 'nemesis')
      .slice(0, 4);
    const [, recordedCuts] = (recorded[1] as HistoryEvent).value as [
      string,
      Record<string, string[]>,
    ];
    const schedule: Fault[] = [
      { kind: 'partition', from: 0, to: 4, shape: 'one', cuts: recordedCuts },
    ];
    const test = { node: simpleGossip, workload: 'broadcast', schedule };
    const simulated = (await simulate(test)).history.filter(({ process }) => process === 'nemesis');
    const omitPosition = ({ index: _index, time: _time, ...rest }: HistoryEvent) => rest;
    expect(simulated.map(omitPosition)).toEqual(recorded.map(omitPosition));
  });
});

describe('a killed node', () => {
  const gossip = { node: simpleGossip, workload: 'broadcast', timeLimit: 10 };
  const kill = (from: number, to: number): Fault => ({ kind: 'kill', from, to, nodes: ['n0'] });
  const pause = (from: number, to: number): Fault => ({ kind: 'pause', from, to, nodes: ['n0'] });
  const countSentByN0 = (messages: { src: string; seconds: number }[], from: number, to: number) =>
    messages.filter(({ src, seconds }) => src === 'n0' && seconds > from && seconds < to).length;

  it('restarts when the first of two overlapping kills ends, and is counted once', async () => {
    const { messages, results } = await simulate({ ...gossip, schedule: [kill(2, 6), kill(4, 9)] });
    expect(countSentByN0(messages, 2, 6)).toBe(0);
    expect(countSentByN0(messages, 6, 7)).toBeGreaterThan(5);
    expect(results.nemesis).toEqual({ affected: { kill: 1 } });
  });

  it.each([
    ['the kill happens during a pause', [pause(2, 8), kill(3, 5)]],
    ['a pause starts while it is down', [kill(2, 5), pause(3, 8)]],
  ])('stays paused until the pause ends when %s', async (_, schedule) => {
    const { messages, valid } = await simulate({ ...gossip, schedule });
    expect(countSentByN0(messages, 3, 8)).toBe(0);
    expect(countSentByN0(messages, 8, 9)).toBeGreaterThan(5);
    expect(valid).toBe(true);
  });

  it('does not fail the test when a long pause delays its reply to init', async () => {
    const schedule = [kill(2, 5), pause(3, 55)];
    expect((await simulate({ ...gossip, timeLimit: 60, schedule })).valid).toBe(true);
  });

  const operations = [{ time: 3e9, worker: 0, f: 'broadcast', value: 42 }];
  /** Only n0 has its value until the partition ends. */
  const isolateThenKill: Fault[] = [
    { kind: 'partition', from: 1, to: 7, shape: 'one', cuts: { n1: ['n0'], n3: ['n0'] } },
    kill(5, 9),
  ];

  it('is killed only after its values reach another node when killWhen is "replicated"', async () => {
    const immediate = await simulate({ ...gossip, schedule: isolateThenKill, operations });
    expect(immediate.results.findings).toMatchObject([{ type: 'lost' }]);
    const replicated = { ...gossip, operations, killWhen: 'replicated' } as const;
    const deferred = await simulate({ ...replicated, schedule: isolateThenKill });
    expect(countSentByN0(deferred.messages, 5, 7)).toBeGreaterThan(10);
    expect(countSentByN0(deferred.messages, 7.2, 9)).toBe(0);
    expect(deferred.valid).toBe(true);
    const singleNode = await simulate({ ...replicated, nodeCount: 1, schedule: [kill(5, 9)] });
    expect(singleNode.results.nemesis).toEqual({ affected: { kill: 0 } });
  });

  it('loses no values under frequent kills when killWhen is "replicated"', async () => {
    const schedule = Array.from({ length: 30 }, (_, index): Fault => ({
      kind: 'kill',
      from: index / 3,
      to: index / 3 + 0.3,
      nodes: [`n${index % 5}`, `n${(index + 2) % 5}`],
    }));
    const test = {
      ...gossip,
      schedule,
      rate: 30,
      latency: 50,
      latencyDist: 'exponential',
      seed: 1,
    } as const;
    expect((await simulate(test)).valid).toBe(false);
    const { valid, results } = await simulate({ ...test, killWhen: 'replicated' });
    expect(valid).toBe(true);
    expect(results.nemesis?.affected.kill).toBeGreaterThan(10);
  });
});
