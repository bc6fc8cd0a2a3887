import { Type } from 'typebox';
import { replyOf } from '../../../node/wire/schemas.ts';
import { UniqueIdsChecker } from '../../checkers/workloads/unique-ids-checker.ts';
import { noArgumentSchema, oneRequest } from '../generators/common.ts';
import type { Workload } from '../workload.ts';

/** Clients request IDs, which must be unique across the cluster. */
export const uniqueIdsWorkload: Workload = {
  name: 'unique-ids',
  noun: 'id',
  replies: { generate: replyOf('generate_ok', { id: Type.Unknown() }) },
  operations: { generate: { asked: noArgumentSchema, outcome: Type.Unknown() } },
  keepsClients: true,
  hasFinalOperations: false,
  createSession: () =>
    oneRequest(
      () => ({ type: 'generate' }),
      (_operation, { id }) => id,
    ),
  createSource: () => ({ next: () => ({ f: 'generate', value: null }) }),
  createChecker: () => new UniqueIdsChecker(),
};
