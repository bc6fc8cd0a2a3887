import { type AnyStateMachine, createMachine } from 'xstate';
import type { MachineModule } from '../../../src/actors/api/machine-module.ts';
import { planMigration } from '../../../src/actors/migration/plan-migration.ts';
import { ActorHostFixture } from './actor-host-fixture.ts';

/** Creates a machine without type checks, so that a test can compute its names. */
export const createOrder = (config: object, implementations: object = {}) =>
  createMachine({ id: 'order', ...config } as never, implementations as never) as AnyStateMachine;

/** Returns the config of a machine that has only one state. */
export const inState = (name: string, state: object = {}) => ({
  initial: name,
  states: { [name]: state },
});

/** Starts the actor `1`, and sends it events. */
export async function startWith(machine: AnyStateMachine, ...types: string[]) {
  const fixture = new ActorHostFixture(machine);
  await fixture.start('1');
  for (const type of types) await fixture.send('1', { type });
  return fixture;
}

/** Deploys a machine version, and returns the plan for that deployment. */
export async function deploy(
  fixture: ActorHostFixture,
  machine: AnyStateMachine,
  module: MachineModule = {},
) {
  Object.assign(fixture, { machine, module }).restart(true);
  const { state } = fixture;
  const plan = planMigration({ name: machine.id, machine, module, charts: state.charts }, state);
  await fixture.pass(0);
  return plan;
}
