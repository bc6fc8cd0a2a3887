import { expect, it } from '@jest/globals';
import * as simpleGossip from '../../support/nodes/flood.ts';
import * as sharedCounter from '../../../machines/how-to/shared-counter.ts';
import * as kafka from '../../../machines/kafka/kafka.ts';
import { getScenarioEnding } from '../../../src/harness/scenario/fault-free-run.ts';
import { findStepsToViolation } from '../../../src/harness/scenario/steps-to-violation.ts';
import { drainGenerator } from '../../../src/harness/stepper/turns.ts';
import { createScenarioTarget } from '../../../src/harness/player/scenario-target.ts';

const target = createScenarioTarget(simpleGossip, 'broadcast');
const finalReads = ['ask n0 read', 'ask n1 read', 'ask n2 read'];

it('findStepsToViolation continues until clients observe a lost value', () => {
  const choices = ['start 3 line', 'ask n0 broadcast 7', 'kill n0'];
  expect(drainGenerator(findStepsToViolation(target, choices))).toEqual([
    'restart n0',
    'pass 100',
    'deliver',
    ...finalReads,
  ]);
});

it('findStepsToViolation returns no steps when there is no violation', () => {
  expect(
    drainGenerator(findStepsToViolation(target, ['start 3 line', 'ask n0 broadcast 7'])),
  ).toEqual([]);
});

it('findStepsToViolation delivers in-flight messages before the final reads', () => {
  const choices = [
    'start 3 line',
    'ask n0 broadcast 7',
    'ask n1 broadcast 8',
    'fire n1',
    'kill n0',
  ];
  const ending = drainGenerator(findStepsToViolation(target, choices));
  expect(ending.slice(0, 2)).toEqual(['restart n0', 'deliver']);
  expect(ending.slice(-3)).toEqual(finalReads);
});

it('getScenarioEnding delivers service replies during the final reads', () => {
  const choices = ['start 3', 'ask n0 add 1'];
  const ending = getScenarioEnding(createScenarioTarget(sharedCounter, 'g-counter'), choices);
  expect(ending.choices.slice(-4)).toEqual(['ask n1 read', 'deliver', 'ask n2 read', 'deliver']);
});

it.each([['n0'], ['n2']])('getScenarioEnding polls a Kafka message that was sent to %s', (node) => {
  const choices = ['start 3', `ask ${node} send a 12`];
  expect(getScenarioEnding(createScenarioTarget(kafka, 'kafka'), choices).findings).toEqual([]);
});
