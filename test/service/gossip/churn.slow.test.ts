import { expect, test } from '@jest/globals';
import fc from '../../support/fast-check.ts';
import { describeOnNats } from '../../support/nats/nats-server.ts';
import { runs } from '../../support/runs.ts';
import { Churn, type Step } from './churn.ts';

const JOINS: Step['type'][] = ['join', 'join', 'joinAndWait', 'joinAndWait'];
const STOPS: Step['type'][] = ['stop', 'stop', 'stop', 'stopTwo'];

/** In a random order, a pause or an outage can also last until the end. */
const FAULTS: Step['type'][][] = [
  ['pause', 'resume', 'kill'],
  ['toggleNats', 'toggleNats', 'kill'],
  ['pause', 'pause', 'resume', 'toggleNats', 'toggleNats', 'kill'],
];

function generateSteps(types: Step['type'][]) {
  const minLength = types.length;
  const details = fc.record({ target: fc.nat(3), waitMs: fc.constantFrom(0, 0, 50, 400, 1500) });
  return fc
    .tuple(fc.shuffledSubarray(types, { minLength }), fc.array(details, { minLength }))
    .map(([order, rest]) => order.map((type, index) => ({ type, ...rest[index]! })));
}

const count = runs(3, 48);
const samples = FAULTS.map((faults) =>
  fc.sample(generateSteps([...JOINS, ...STOPS, ...faults]), { numRuns: count, unbiased: true }),
);

/** Any 12 consecutive scenarios have every combination of membership, history, and faults. */
const scenarios = Array.from({ length: count }, (_, index) => ({
  index,
  isOpen: index % 2 === 0,
  hasDroppedHistory: index % 4 < 2,
  staleness: index % 5 < 2 ? 700 : 600,
  steps: samples[index % FAULTS.length]![index]!,
}));

describeOnNats('a gossip service without disks', () => {
  const allEvents: string[] = [];

  test.concurrent.each(scenarios)(
    'loses only the writes that its limits name, in scenario $index (open: $isOpen, dropped history: $hasDroppedHistory, staleness: $staleness)',
    async (scenario) => {
      const { problems, events, logs } = await Churn.run(scenario);
      allEvents.push(...events);
      if (process.env['VERBOSE']) process.stderr.write(`${scenario.index}: ${events.join('; ')}\n`);
      const context = { events, logs: problems.length > 0 ? logs.split('\n') : [] };
      expect({ problems, ...context }).toEqual({ problems: [], ...context });
    },
    300_000,
  );

  test('the oracle finds the write that a process loses if it exits without waiting for it or for close()', async () => {
    const stop: Step = { type: 'stop', target: 1, waitMs: 0 };
    const { problems } = await Churn.run({
      isOpen: true,
      hasDroppedHistory: false,
      staleness: 700,
      steps: [stop, stop],
      skipsClose: true,
    });
    expect(problems).toContainEqual(expect.stringMatching(/^stop p\d lost /));
  });

  test('the scenarios had every kind of fault', () => {
    const kinds = ['join p3', 'stop', 'kill', 'pause', 'outage'];
    expect(kinds.filter((kind) => !allEvents.some((event) => event.startsWith(kind)))).toEqual([]);
  });
});
