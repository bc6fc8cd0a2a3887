import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { createMachine, spawnChild } from 'xstate';

const child = createMachine({ id: 'child', initial: 'missing', states: { idle: {} } });

test.each([
  ['an invoked', { invoke: { src: child } }],
  ['a spawned', { entry: spawnChild(child) }],
])('an unknown initial state of %s machine prevents startup', (_kind, later) => {
  const parent = createMachine({ initial: 'first', states: { first: {}, later } });
  expect(() => startActors(parent)).toThrow('Initial state node "missing" not found');
});
