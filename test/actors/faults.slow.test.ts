import { expect, test } from '@jest/globals';
import { type AnyStateMachine, assign, createMachine, setup } from 'xstate';
import actorStore from '../../src/actors/store/actors.ts';
import { runSimulation } from '../../src/harness/runner/simulate.ts';
import { completeOptions } from '../../src/harness/runner/test-options.ts';
import { parseNodeArguments } from '../../src/node/runtime/options/command-line.ts';
import { actorsNode } from '../../src/actors/actors-node.ts';
import order from '../support/actors/order.ts';
import { hasStrictFailure } from '../support/is-wrong.ts';
import { runs } from '../support/runs.ts';

const program = parseNodeArguments(actorsNode(order, actorStore, 'order') as typeof actorStore, []);
const load = {
  workload: 'actors',
  nodeCount: 3,
  timeLimit: 12,
  disk: 'torn',
  nemesis: [
    ...(['kill', 'pause', 'partition', 'one-way', 'loss'] as const),
    ...(['duplicate', 'reorder', 'slow', 'clock'] as const),
  ],
  nemesisInterval: 2,
} as const;

// Regression seeds. With the first, a node's clock is behind the time in the log. With the others,
// a rejected request arrives again.
const seeds = [5027, 5043, 5048, 5181];

test('actors neither lose nor duplicate events under process, network, clock, and disk faults', async () => {
  const allSeeds = [...seeds, ...Array.from({ length: runs(0, 2000) }, (_, seed) => seed)];
  const inconclusive: number[] = [];
  for (const seed of allSeeds) {
    const { results } = await runSimulation({
      options: completeOptions({ ...load, seed }),
      program,
    });
    expect([seed, hasStrictFailure(results) ? results.findings : []]).toEqual([seed, []]);
    if (results['valid?'] !== true) inconclusive.push(seed);
  }
  expect(inconclusive.filter((seed) => seeds.includes(seed))).toEqual([]);
  expect(inconclusive.length).toBeLessThan(allSeeds.length / 20);
}, 900_000);

test('the actors workload sends sample events and detects a machine that depends on an outside variable', async () => {
  let last = 0;
  const invoice = setup({
    types: { context: {} as { numbers: number[] }, events: {} as { type: 'issue'; by: number } },
  }).createMachine({
    context: { numbers: [] },
    on: {
      issue: {
        actions: assign({
          numbers: ({ context, event }) => [...context.numbers, event.by * ++last],
        }),
      },
    },
    initial: 'open',
    states: { open: {}, paid: {} },
  });
  const samples = { events: [{ type: 'issue', by: 2 }] };
  const node = actorsNode(invoice, actorStore, 'invoice', { samples }) as typeof actorStore;
  const options = completeOptions({ workload: 'actors', nodeCount: 1, timeLimit: 5, seed: 1 });
  const { results } = await runSimulation({ options, program: parseNodeArguments(node, []) });
  const finding = results.findings.find(({ count }) => count > 0);
  expect(finding).toMatchObject({
    type: 'undecided',
    problem: expect.stringMatching(/module variable.*crypto\.randomUUID\(\)/),
    evidence: expect.arrayContaining([expect.objectContaining({ part: 'context.numbers.0' })]),
  });
  expect(results.summary).toContainEqual(['not reached', 'paid']);
});

async function testMachine(machine: AnyStateMachine, args: string[] = []) {
  const node = actorsNode(machine, actorStore, 'ticket') as typeof actorStore;
  const options = completeOptions({ workload: 'actors', nodeCount: 1, timeLimit: 5, seed: 1 });
  const { results } = await runSimulation({ options, program: parseNodeArguments(node, args) });
  const found = results.findings.filter(({ count }) => count > 0).map(({ type }) => type);
  return { valid: results['valid?'], found };
}

test('the actors workload gives no verdict on a machine whose ID library caches random bytes', async () => {
  let pool: number[] = [];
  // With one bit per ID, the two replays of some actors agree by chance.
  const createId = () => {
    if (pool.length === 0) pool = [...crypto.getRandomValues(new Uint8Array(128))];
    return Number(pool.pop()) % 2;
  };
  const ticket = createMachine({ on: { renew: { actions: assign({ id: createId }) } } });
  expect(await testMachine(ticket)).toEqual({ valid: 'unknown', found: ['undecided'] });
});

test('the actors workload passes a machine whose finished actors outlive --retention', async () => {
  const ticket = createMachine({
    initial: 'open',
    states: { open: { on: { close: 'closed' } }, closed: { type: 'final' } },
  });
  expect(await testMachine(ticket, ['--retention', '0'])).toEqual({ valid: true, found: [] });
});
