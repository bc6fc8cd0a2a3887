import { Type } from 'typebox';
import { replyOf } from '../../../node/wire/schemas.ts';
import { EchoChecker } from '../../checkers/workloads/echo-checker.ts';
import { oneRequest } from '../generators/common.ts';
import type { Workload } from '../workload.ts';

/** Clients send strings, and nodes must reply with the same strings. */
export const echoWorkload: Workload = {
  name: 'echo',
  noun: 'request',
  replies: { echo: replyOf('echo_ok', { echo: Type.Unknown() }) },
  operations: {
    echo: { asked: Type.Unknown(), outcome: Type.Object({ echo: Type.Unknown() }) },
  },
  hasFinalOperations: false,
  createSession: () =>
    oneRequest(
      ({ value }) => ({ type: 'echo', echo: value }),
      (_operation, reply) => reply,
    ),
  createSource: ({ random }) => ({
    next: () => ({ f: 'echo', value: `Please echo ${random.index(128)}` }),
  }),
  createChecker: () => new EchoChecker(),
};
