import { expect, it } from '@jest/globals';
import { createBackup } from '../../../src/replication/raft/backup.ts';
import {
  applyEntry,
  createAppliedDraft,
  createInitialApplied,
} from '../../../src/replication/raft/state/applied.ts';
import { recoverRaftState } from '../../../src/replication/raft/state/persistent.ts';
import { defineStore } from '../../support/raft/single-node.ts';

const { service } = defineStore(0, (count) => count + 1);

it.each([1, 2])('a retry is not applied again after %i restores', (restoreCount) => {
  let draft = createAppliedDraft(createInitialApplied(service));
  const put = (now: number, msgId: number, repeatedAfterMs?: number) => {
    const client = { id: 'c1', msgId, firstIncomplete: msgId, repeatedAfterMs };
    const origin = { node: 'n0', incarnation: now, seq: 1, floor: 1 };
    return applyEntry(
      draft,
      { term: 1, now, ...origin, command: { type: 'put' }, client },
      service,
    );
  };
  applyEntry(draft, { term: 1, versions: { engine: 3, service: 1 } }, service);
  put(100_000, 1);
  for (let count = 0; count < restoreCount; count++) {
    const snapshot = JSON.parse(JSON.stringify(createBackup(draft.applied, service)));
    draft = createAppliedDraft(recoverRaftState({ snapshot, records: [] }, service).applied);
  }
  expect(put(103_000, 1, 3000)).toMatchObject({ state: 1, reply: { code: 0 } });
  expect(put(104_000, 2)).toEqual({ state: 2, reply: {} });
  expect(put(120_000, 3, 1000)).toEqual({ state: 3, reply: {} });
});
