import { expect } from '@jest/globals';
import { waitUntil } from '../../../support/wait-until.ts';
import { ACTOR_ID, Deployment, type OpenService } from './deployment.ts';
import { type Case, generateCase, type Restart, type Step } from './generate-case.ts';
import { describeEffects, describeRoot, describeTree, runXState } from './run-xstate.ts';
import { createJobs } from './services.ts';

export interface Backend {
  open: OpenService;
  /** The client of a service that runs `ledgerMachine`. */
  ledgers: any;
}

/** How often each kind of step agreed, which shows that the faults occurred. */
type Totals = Record<Step['kind'] | 'failedCommit', number>;

/** `plan` says that a deployment blocks the actor. */
class BlockedError extends Error {}

const send = ({ client }: Deployment, type: string) =>
  client.send(ACTOR_ID, { type, jobs: createJobs() });

async function restart(deployment: Deployment, { edit }: Restart): Promise<void> {
  const [reason] = await deployment.start(edit);
  if (reason !== undefined) throw new BlockedError(reason);
}

/** Time passes and promises resolve while the actor is failed, but nothing may take effect before the retry. */
async function failAndRetry(
  deployment: Deployment,
  { event, ms, meanwhile }: Step & { kind: 'fail' },
) {
  const { services } = deployment;
  services.isBroken = true;
  await send(deployment, event);
  await deployment.pass(ms / 2);
  await services.resolvePromises(deployment.waitUntilIdle);
  for (const step of meanwhile) await restart(deployment, step);
  await deployment.pass(ms / 2);
  expect(await deployment.client.get(ACTOR_ID)).toMatchObject({ error: 'planned failure' });
  services.isBroken = false;
  await deployment.client.retry(ACTOR_ID);
}

/** Returns the responses to the step's events. */
async function runStep(deployment: Deployment, step: Step): Promise<object[]> {
  const { services, repeatsSteps, waitUntilIdle } = deployment;
  let responses: object[] = [];
  deployment.failsCommits = !!step.failsCommits && (step.kind !== 'settle' || repeatsSteps);
  if (step.kind === 'send')
    responses = await Promise.all(step.events.map((type) => send(deployment, type)));
  else if (step.kind === 'pass') await deployment.pass(step.ms);
  else if (step.kind === 'restart') await restart(deployment, step);
  else if (step.kind === 'fail') await failAndRetry(deployment, step);
  else {
    await waitUntilIdle();
    await services.resolvePromises(waitUntilIdle);
    services.completeActions();
  }
  if (!step.isUnseen) await waitUntilIdle();
  deployment.failsCommits = false;
  return responses;
}

/** Lets the actor's actions and deliveries finish, and describes all of its effects. */
async function collectEffects(deployment: Deployment, { ledgers }: Backend) {
  const { services, client, changes, machineId } = deployment;
  await deployment.waitUntilIdle();
  services.completeActions();
  await waitUntil(async () => (await client.undelivered()).length === 0);
  const emitted = changes.flatMap((change) => (change.emitted ?? []) as object[]);
  const { labels } = (await ledgers.get(machineId)).context;
  return describeEffects(
    services,
    labels,
    emitted.map((event) => JSON.stringify(event)),
  );
}

async function compareCase(testCase: Case, backend: Backend, totals: Totals): Promise<void> {
  const expected = await runXState(testCase);
  const deployment = new Deployment(testCase, backend.open);
  let position = 'the start';
  try {
    await backend.ledgers.start(deployment.machineId);
    await deployment.start();
    await deployment.client.start(ACTOR_ID);
    for (const [index, { wasActive, responses, tree }] of expected.steps.entries()) {
      const step = testCase.steps[index] as Step;
      if (step.kind === 'fail' && !wasActive) continue;
      position = `step ${index}, ${JSON.stringify(step)}`;
      expect((await runStep(deployment, step)).map(describeRoot)).toEqual(responses);
      if (!step.isUnseen) expect(describeTree(await send(deployment, 'LOOK'))).toEqual(tree);
      totals[step.kind]++;
    }
    position = 'the end';
    expect(await collectEffects(deployment, backend)).toEqual(expected.effects);
  } catch (error) {
    if (error instanceof BlockedError && testCase.omitsFinalStates) return;
    throw new Error(`At ${position}: ${(error as Error).message}`, { cause: error });
  } finally {
    totals.failedCommit += deployment.failedCommitCount;
    await deployment.client?.close();
  }
}

/**
 * Runs the cases of consecutive seeds in plain XState and as durable actors, and returns up to `limit` differences.
 *
 * @throws Error if there is no difference, but some kind of step was too rare to show that
 */
export async function findDifferences(
  backend: Backend,
  firstSeed: number,
  count: number,
  limit = 10,
): Promise<string[]> {
  const totals: Totals = { send: 0, pass: 0, settle: 0, restart: 0, fail: 0, failedCommit: 0 };
  const differences: string[] = [];
  for (let seed = firstSeed; seed < firstSeed + count && differences.length < limit; seed++) {
    await compareCase(generateCase(seed), backend, totals).catch(({ message }: Error) =>
      differences.push(`Seed ${seed}. ${message}`),
    );
  }
  if (differences.length === 0 && Math.min(...Object.values(totals)) < Math.floor(count / 8))
    throw new Error(`The comparison is inconclusive. Steps that ran: ${JSON.stringify(totals)}`);
  return differences;
}
