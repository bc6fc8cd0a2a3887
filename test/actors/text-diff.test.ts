import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { assign, createMachine } from 'xstate';
import { isDiffApplicable, applyTextDiff } from '../../src/actors/store/apply-text-diff.ts';
import { diffText } from '../../src/actors/raft/text-diff.ts';
import fc from '../support/fast-check.ts';

/** Fragments that combine into strings with many repeated substrings. */
const pieces = fc.constantFrom(
  'a',
  'ab',
  '{"x":1}',
  ',',
  'é',
  '\uD83D',
  'xyz'.repeat(9),
  'q'.repeat(5000),
);
const edits = fc.array(fc.tuple(fc.nat(99), fc.nat(3), fc.array(pieces, { maxLength: 3 })), {
  maxLength: 40,
});

test('applying the diff of two strings to the first string produces the second', () => {
  const run = fc.property(fc.array(pieces, { maxLength: 99 }), edits, (words, splices) => {
    const before = `${'begin '.repeat(200)}${words.join('')}`;
    for (const [index, cut, added] of splices) words.splice(index, cut, ...added);
    const after = `${'begin '.repeat(200)}${words.join('')}`;
    const changes = diffText(before, after);
    if (!changes) return;
    const written = {
      of: 7,
      changes: changes.map((change) => [...change] as [number, number, string]),
    };
    expect(applyTextDiff({ text: before }, written)).toBe(after);
  });
  fc.assert(run, { numRuns: 500 });
});

test('diffText returns a small diff for a few edits, and no diff for unrelated strings', () => {
  const items = Array.from({ length: 5000 }, (_, id) => ({ id, name: `thing ${id}` }));
  const serialize = (first: number, list: object[]) => JSON.stringify({ first, list, last: first });
  const next = [...items.slice(0, 2000), { id: -1, name: 'new' }, ...items.slice(2001)];
  const changes = diffText(serialize(1, items), serialize(2, next));
  expect(JSON.stringify(changes).length).toBeLessThan(200);
  expect(diffText('x'.repeat(2000), 'y'.repeat(2000))).toBeUndefined();
});

test('a diff applies only to the actor version that it was computed from', () => {
  const changes = { of: 3, changes: [] };
  expect(
    [{ version: 3, text: 'a' }, { version: 4, text: 'a' }, undefined].map((actor) =>
      isDiffApplicable(changes, actor),
    ),
  ).toEqual([true, false, false]);
});

test('a large actor is written as diffs and restored after a restart', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'changes-'));
  const notes = Array.from({ length: 5000 }, (_, index) => `note ${index}`);
  const edit = assign({
    notes: ({ context, event }: any) => context.notes.with(event['at'], event['note']),
    last: ({ event }: any) => event['note'],
  }) as any;
  const context = { last: undefined, notes };
  const machine = createMachine({ id: 'book', context, on: { edit: { actions: edit } } });
  const options = { dataDir, log: () => {} };
  const books = await serve(machine, options);
  await books.start('1');
  const getLogSize = () => statSync(join(dataDir, 'n0/log')).size;
  const before = getLogSize();
  for (let index = 0; index < 20; index++) {
    await books.send('1', { type: 'edit', at: index * 200, note: `changed ${index}` });
    notes[index * 200] = `changed ${index}`;
  }
  expect(getLogSize() - before).toBeLessThan(20_000);
  await books.close();
  const restarted = await serve(machine, options);
  expect((await restarted.get('1')).context).toEqual({ last: 'changed 19', notes });
  await restarted.close();
  rmSync(dataDir, { recursive: true });
}, 30_000);
