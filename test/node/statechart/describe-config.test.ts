import { expect, it } from '@jest/globals';
import { createActor, createMachine } from 'xstate';
import { describeConfig } from '../../../src/node/statechart/describe-config.ts';

it('an exported machine keeps a forbidden transition', () => {
  const states = { charging: { on: { cancel: undefined } }, canceled: {} };
  const machine = createMachine({ initial: 'charging', on: { cancel: '.canceled' }, states });
  const exported = JSON.stringify(describeConfig(machine));
  const actor = createActor(createMachine(JSON.parse(exported))).start();
  actor.send({ type: 'cancel' });
  expect(actor.getSnapshot().value).toBe('charging');
});

it('a state whose `on` is null is described as having no transitions', () => {
  const machine = createMachine({ initial: 'idle', states: { idle: { on: null as never } } });
  expect(describeConfig(machine)).toHaveProperty('states.idle.on', {});
});
