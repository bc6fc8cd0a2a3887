import { buildMachines } from './build-machine.ts';
import { type Case, generateCase } from './generate-case.ts';
import { type Backend, runDurable } from './run-durable.ts';
import { type Excuse, type Observation, runXState } from './run-xstate.ts';

interface Difference {
  /** The number of steps that ran, not counting the start. */
  stepCount: number;
  field: string;
  xstate: unknown;
  durable: unknown;
  excuse?: Excuse | undefined;
}

/**
 * Returns the first field in which two observations differ.
 *
 * @param id The durable actor, whose name is the prefix of its requests.
 * @param hasRestarted Whether an effect may have lost the async context of its request.
 */
function findField(
  xstate: Observation,
  durable: Observation,
  id: string,
  hasRestarted: boolean,
): keyof Observation | undefined {
  // A concurrent event or a child can fail in another way before the actor does.
  if (xstate.failure || durable.failure)
    return xstate.failure && durable.failure ? undefined : 'failure';
  const fields = ['root', 'children', 'taken', 'transitions', 'emitted', 'running'] as const;
  const field = fields.find((name) => String(xstate[name]) !== String(durable[name]));
  if (field) return field;
  const [expected = [], actual = []] = [xstate.records, durable.records];
  const isSame = actual.every(({ text, request }, index) => {
    const record = expected[index];
    const ownRequest = record?.request === undefined ? undefined : `${id} ${record.request}`;
    return text === record?.text && (request === ownRequest || (hasRestarted && !request));
  });
  return isSame && actual.length === expected.length ? undefined : 'records';
}

/** Runs a case in plain XState and as durable actors, and returns the first difference. */
export async function findDifference(
  testCase: Case,
  backend: Backend,
  totals = { steps: 0 },
): Promise<Difference | undefined> {
  const machines = buildMachines(testCase);
  const actual = await runDurable(machines.durable, testCase, backend);
  const expected = await runXState(
    machines.oracle,
    testCase,
    actual.map(([first = {}]) => first),
  );
  let hasRestarted = false;
  for (const [stepCount, { observation, excuse }] of expected.entries()) {
    hasRestarted ||= ['restart', 'crash'].includes(testCase.steps[stepCount - 1]?.kind ?? '');
    for (const [index, durable] of (actual[stepCount] ?? [{}]).entries()) {
      const field = findField(observation, durable, index === 0 ? 'a' : 'b', hasRestarted);
      if (field)
        return { stepCount, field, xstate: observation[field], durable: durable[field], excuse };
    }
    totals.steps++;
  }
  return undefined;
}

/** The properties without which a part of a case has no meaning. */
const REQUIRED = /^(root|steps|id|kind|event|events|ms|period|to|slot|trigger|logic|machine)$/;

/** Removes parts of a case, outer parts first, for as long as the two sides differ. */
async function shrink(original: Case, first: Difference, backend: Backend) {
  const testCase: Case = JSON.parse(
    JSON.stringify({ ...original, steps: original.steps.slice(0, first.stepCount) }),
  );
  let difference = first;
  for (let hasShrunk = true; hasShrunk;) {
    hasShrunk = false;
    const parts: any[] = [testCase];
    for (const part of parts) {
      for (const key of Object.keys(part).toReversed()) {
        const value = part[key];
        if (Array.isArray(part) || !REQUIRED.test(key)) {
          if (Array.isArray(part)) part.splice(Number(key), 1);
          else delete part[key];
          const next = await findDifference(testCase, backend);
          if (next && !next.excuse) {
            [difference, hasShrunk] = [next, true];
            continue;
          }
          if (Array.isArray(part)) part.splice(Number(key), 0, value);
          else part[key] = value;
        }
        if (typeof value === 'object') parts.push(value);
      }
    }
  }
  return { ...difference, case: JSON.stringify(testCase) };
}

/**
 * Compares the machines of consecutive seeds, and stops at the first difference that isn't
 * documented. `failure` then holds its seed and the shrunk case.
 */
export async function compareSeeds(
  backend: Backend,
  firstSeed: number,
  count: number,
  shrinks = true,
) {
  const totals = { steps: 0, excused: [] as string[] };
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const testCase = generateCase(seed);
    const difference = await findDifference(testCase, backend, totals);
    if (difference?.excuse) totals.excused.push(`seed ${seed}: ${difference.excuse}`);
    else if (difference)
      return {
        ...totals,
        failure: { seed, ...(shrinks ? await shrink(testCase, difference, backend) : difference) },
      };
  }
  return { ...totals, failure: undefined };
}

/**
 * Like `compareSeeds`, but also fails if the machines end immediately, or if documented differences
 * excuse many of them. Returns the failure, if any.
 */
export async function findDisagreement(backend: Backend, firstSeed: number, count: number) {
  const { failure, steps, excused } = await compareSeeds(backend, firstSeed, count);
  const isConclusive = steps > 4 * count && excused.length < 1 + count / 50;
  return failure ?? (isConclusive ? undefined : { inconclusive: { count, steps, excused } });
}
