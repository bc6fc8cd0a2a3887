import { Type } from 'typebox';
import type { Body } from '../../../node/wire/message.ts';
import { recordOf, replyOf } from '../../../node/wire/schemas.ts';
import { KafkaChecker } from '../../checkers/kafka/kafka-checker.ts';
import { AnyInteger } from '../../history/any-integer.ts';
import { KafkaSession } from '../generators/kafka-session.ts';
import { KafkaSource } from '../generators/kafka-source.ts';
import { listOf, noArgumentSchema } from '../generators/common.ts';
import { keySettings } from '../generators/transactions.ts';
import type { Workload } from '../workload.ts';

const offsetAndMessage = Type.Tuple([Type.Integer(), Type.Unknown()]);
const messages = recordOf(listOf(offsetAndMessage));
const offsets = recordOf(AnyInteger);
const keys = Type.Array(Type.String());
const createSendSchema = (payload: Parameters<typeof Type.Array>[0]) =>
  Type.Tuple([Type.Tuple([Type.Literal('send'), Type.String(), payload])]);

/** Clients append messages to Kafka-style logs, poll them in offset order, and commit offsets. */
export const kafkaWorkload: Workload = {
  name: 'kafka',
  noun: 'operation',
  isShared: true,
  replies: {
    send: replyOf('send_ok', { offset: Type.Integer() }),
    poll: replyOf('poll_ok', { msgs: messages }),
    commit_offsets: replyOf('commit_offsets_ok', {}),
    list_committed_offsets: replyOf('list_committed_offsets_ok', { offsets }),
  },
  operations: {
    send: { asked: createSendSchema(Type.Integer()), outcome: createSendSchema(offsetAndMessage) },
    poll: {
      asked: Type.Tuple([Type.Tuple([Type.Literal('poll')])]),
      outcome: Type.Tuple([Type.Tuple([Type.Literal('poll'), messages])]),
    },
    assign: { asked: keys, outcome: keys },
    crash: { asked: noArgumentSchema, outcome: noArgumentSchema },
  },
  settings: keySettings,
  idempotent: new Set(['assign']),
  departures: new Set(['crash']),
  divisible: new Set(['assign']),
  reading: new Set(['assign', 'poll']),
  hasFinalOperations: true,
  createSession: () => new KafkaSession(),
  createSource: (context) => new KafkaSource(context),
  createChecker: () => new KafkaChecker(),
};

/** Returns the position that a reply gives the message of a `send`, or `undefined` for any other reply. */
export function getSentPosition(
  request: Body,
  reply: Body | undefined,
): { log: unknown; offset: unknown } | undefined {
  return reply?.type === 'send_ok' ? { log: request.key, offset: reply.offset } : undefined;
}
