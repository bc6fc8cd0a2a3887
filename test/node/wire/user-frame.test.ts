import { resolve } from 'node:path';
import { expect, it } from '@jest/globals';
import { describeThrown, findUserFrame } from '../../../src/node/wire/user-frame.ts';

const libraryFrames = [
  'Array.map (<anonymous>)',
  'process.processTimers (node:internal/timers:519:7)',
  'resolveAssign (/app/node_modules/xstate/dist/assign.js:80:5)',
  'resolveAssign (C:\\app\\node_modules\\xstate\\dist\\assign.js:80:5)',
  `responseTo (${resolve('src/node/api/reply.ts')}:9:1)`,
  `file://${resolve('dist/for-bundles/reply.js')}:9:1`,
  'e (file:///tmp/node.ts.html:12:34567)',
];

function createError(frames: string[], message = 'oops'): Error {
  const stack = [`Error: ${message}`, ...frames].join('\n    at ');
  return Object.assign(new Error(message), { stack });
}

it.each([
  ['store (/app/src/node.ts:5:3)', '/app/src/node.ts:5'],
  ['async /app/dist/node.js:5:3', '/app/dist/node.js:5'],
  ['store (/my app (copy)/node.ts:5:3)', '/my app (copy)/node.ts:5'],
  ['/my app (copy)/node.ts:5:3', '/my app (copy)/node.ts:5'],
  ['file:///my%20app/node.ts:5:3', '/my app/node.ts:5'],
  ['Object.store [as exec] (C:\\app\\node.ts:5:3)', 'C:\\app\\node.ts:5'],
])('findUserFrame skips library frames and finds %s', (frame, location) => {
  expect(findUserFrame(createError([...libraryFrames, frame, '/app/b.ts:1:1']))).toBe(location);
});

it('findUserFrame ignores frames in the message, and a cycle of causes', () => {
  const error = createError(libraryFrames, 'quoted\n    at /app/other.ts:1:1');
  error.cause = error;
  expect(findUserFrame(error)).toBeUndefined();
});

it('findUserFrame finds the frame of an error that a library wrapped', () => {
  const error = Object.assign(createError(libraryFrames), { cause: new Error('inner') });
  expect(findUserFrame(error)).toMatch(/user-frame\.test\.ts:\d+$/);
});

it.each([
  [createError([...libraryFrames, '/a.ts:1:2'], 'a\nb'), 'Error: a\nb\n    at /a.ts:1:2'],
  [{ code: 7 }, '{"code":7}'],
  [undefined, 'undefined'],
  [{ code: 7n }, 'a value that cannot be printed'],
])('describeThrown formats thrown value %#', (error, text) => {
  expect(describeThrown(error)).toBe(text);
});
