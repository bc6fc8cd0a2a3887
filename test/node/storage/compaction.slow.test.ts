import { describe, expect, it } from '@jest/globals';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Committer } from '../../../src/node/storage/committer.ts';
import { FileStore } from '../../../src/node/storage/file-store.ts';
import { jsonPieces } from '../../../src/node/wire/json/json-slices.ts';
import type { RecoveredData } from '../../../src/node/storage/store.ts';
import type { Json } from '../../../src/node/wire/message.ts';
import fc from '../../support/fast-check.ts';
import { waitUntil } from '../../support/wait-until.ts';

/** Opens a store that appends consecutive numbers and can compact them into a snapshot. */
function openNode(directory: string) {
  const store = new FileStore(directory, { name: 'g-set' }, () => {});
  const recovered = store.open('n0') as RecoveredData & { snapshot?: { upTo: number } };
  const state = { last: recovered.snapshot?.upTo ?? 0, synced: 0, before: 0 };
  for (const record of recovered.records) expect(record).toBe(++state.last);
  state.before = state.last;
  const committer = new Committer({
    store,
    soon: setImmediate,
    onSynced: (upTo) => (state.synced = upTo),
    onFailed: (problem) => expect(problem).toBe(''),
  });
  return {
    store,
    state,
    start: () =>
      new Promise<void>((resolve) => committer.start(recovered.incarnation + 1, resolve)),
    idle: () => new Promise<void>((resolve) => committer.onceIdle(resolve)),
    append: () => committer.write({ type: 'disk.append', records: [++state.last] }),
    writeSnapshot: (size: number, isSummary = true) => {
      const snapshot = {
        upTo: state.last,
        large: Array.from({ length: size }, () => 'é'.repeat(99)),
      };
      committer.write({ type: 'disk.snapshot', snapshot, isSummary });
    },
  };
}

/** Reopens the store and returns the last number that it recovers. */
function recoverLastNumber(directory: string): number {
  const { store, state } = openNode(directory);
  store.close();
  return state.last;
}

describe('background log compaction', () => {
  it('replaces the log while appends continue', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'store-'));
    const node = openNode(directory);
    await node.start();
    for (let count = 0; count < 1000; count++) node.append();
    node.writeSnapshot(20_000);
    const { ino } = statSync(join(directory, 'n0', 'log'));
    let appendsDuringCompaction = 0;
    while (statSync(join(directory, 'n0', 'log')).ino === ino) {
      const { synced } = node.state;
      node.append();
      while (node.state.synced === synced) await delay(0);
      appendsDuringCompaction++;
    }
    expect(appendsDuringCompaction).toBeGreaterThan(1);
    node.append();
    await delay(50);
    node.store.close();
    expect(recoverLastNumber(directory)).toBe(1000 + appendsDuringCompaction + 1);
    expect(existsSync(join(directory, 'n0', 'log.compacted'))).toBe(false);
  });

  it('runs again for a snapshot that arrives during compaction', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'store-'));
    const node = openNode(directory);
    await node.start();
    node.append();
    node.writeSnapshot(20_000);
    await node.idle();
    for (let count = 0; count < 3; count++) {
      node.append();
      node.writeSnapshot(10); // only the last snapshot is written
      await node.idle();
    }
    node.append();
    await node.idle();
    await waitUntil(() => readFileSync(join(directory, 'n0', 'log')).includes('"upTo":4'));
    node.store.close();
    expect(recoverLastNumber(directory)).toBe(5);
  });

  it('preserves all synced records regardless of when the node stops', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'store-'));
    const steps = fc.array(
      fc.oneof(fc.constant('append'), fc.nat(2000), fc.constantFrom('wait', 'replace')),
      {
        maxLength: 30,
      },
    );
    await fc.assert(
      fc.asyncProperty(steps, async (operations) => {
        const node = openNode(directory);
        await node.start();
        for (const step of operations) {
          if (step === 'append') node.append();
          else if (step === 'wait') await delay(1);
          else if (step === 'replace') node.writeSnapshot(1, false);
          else node.writeSnapshot(step as number);
        }
        const crashCopy = mkdtempSync(join(tmpdir(), 'store-'));
        mkdirSync(join(crashCopy, 'n0'));
        copyFileSync(join(directory, 'n0', 'log'), join(crashCopy, 'n0', 'log'));
        expect(recoverLastNumber(crashCopy)).toBeGreaterThanOrEqual(
          node.state.before + node.state.synced,
        );
        await node.idle();
        node.store.close();
        expect(recoverLastNumber(directory)).toBe(node.state.last);
      }),
      { numRuns: 50 },
    );
  }, 60_000);
});

it('jsonPieces concatenates to the output of JSON.stringify', () => {
  const joinPieces = (value: Json) => [...jsonPieces(value)].join('');
  fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      expect(joinPieces(value as Json)).toBe(JSON.stringify(value));
    }),
  );
  const list = Array.from({ length: 1000 }, (_, key) => [`"${key}`, { key }] as const);
  for (const value of [list, Object.fromEntries(list), { a: undefined, b: [], c: {} }]) {
    expect(joinPieces(value as never)).toBe(JSON.stringify(value));
  }
});
