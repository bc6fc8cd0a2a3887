import { expect, it } from '@jest/globals';
import { join } from 'node:path';
import * as raft from 'maelstate/raft';
import { getOptionDefaults } from '../../src/node/api/define-node.ts';
import { queryStoredLog, unpackLog } from '../support/disk/query-stored-log.ts';
import { defineGuestLists } from './raft-programs.ts';

const programs = defineGuestLists(raft);
const whole = { type: 'get_ok', value: ['ann', 'bob', 'eve'] };

function open(file: string, name: keyof typeof programs, ...requests: object[]) {
  const program = programs[name].create(getOptionDefaults(programs[name].options));
  const log = unpackLog(join(import.meta.dirname, 'stored', `${file}.log.gz`));
  return queryStoredLog(program, log, [...requests, { type: 'get' }] as never);
}

it.each([
  ['27832e39/in-place', 'inPlace'],
  ['27832e39/in-place-after-snapshot', 'inPlace'],
  ['27832e39/initial-set', 'initialSet'],
  ['27832e39/shared-objects', 'sharedObjects'],
  ['27832e39/saved-instance', 'savedInstance'],
  ['27832e39/unsaved-instance', 'unsavedInstanceFixed'],
  ['27832e39/checkpoint', 'migrating'],
  ['27832e39/checkpoint', 'migrated'],
  ['6f50e763/every-type', 'everyType'],
  ['fcb17e24/state-with-error', 'storesWithError'],
  ['engine-5/plain', 'plain'],
  ['engine-5/every-type', 'everyType'],
  ['engine-5/saved-instance', 'savedInstance'],
] as const)('the log %s opens whole with the program %s', (file, name) => {
  expect(open(file, name).replies).toEqual([whole]);
});

it('the stored digests of engine version 5 reveal an edited handler', () => {
  const { replies, logs } = open('engine-5/plain', 'edited');
  expect(replies).toEqual([{ type: 'no reply' }]);
  expect(logs.join()).toMatch(/gives another state than the one that was acknowledged/);
});

it('a change in place fails once the earlier ones have been replayed', () => {
  const { replies } = open('27832e39/in-place', 'inPlace', { type: 'put', name: 'joe' });
  expect(replies).toEqual([expect.objectContaining({ code: 14 }), whole]);
});

it('a node does not start if its log builds a class instance, and it has no `save`', () => {
  const { replies, logs } = open('27832e39/unsaved-instance', 'unsavedInstance');
  expect(replies).toEqual([{ type: 'no reply' }]);
  expect(logs.join()).toMatch(/The stored data is unchanged.*an instance of Guests at state/);
});
