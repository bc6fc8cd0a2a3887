import type { Body } from '../../../node/wire/message.ts';
import { ClientConnection } from '../../cluster/network/client-connection.ts';
import { withShortName } from '../../cluster/network/protocol-warnings.ts';
import { getReplyValidator } from '../../cluster/network/reply-validator.ts';
import { Worker } from '../../runner/worker.ts';
import type { Operation, Workload } from '../../workloads/workload.ts';
import { toNodeId } from '../model/ids.ts';
import type { Completion, Exchange } from './operation-status.ts';

/** How far an operation gets with the replies so far. */
export interface OperationProgress {
  /** The completion, if the operation has ended. */
  end: Completion | undefined;
  /** The next request, if it hasn't. */
  request: Body | undefined;
  /** Whether every reply matched a request. */
  isMatched: boolean;
}

/** Runs an operation from its start on a real worker, and passes it the replies of an exchange. */
export function replayOperation(
  workload: Workload,
  operation: Operation,
  { client, node, replies }: Exchange,
): OperationProgress {
  const dest = toNodeId(node);
  const connection = new ClientConnection(client, getReplyValidator(workload.replies));
  let end: Completion | undefined;
  let request: Body | undefined;
  let malformed: string | undefined;
  const worker = new Worker({
    process: 0,
    node: dest,
    workload,
    replyTimeoutMs: Infinity,
    record: ({ type, value, error }) => {
      if (type === 'invoke') return;
      end = {
        type,
        value,
        ...(error !== undefined && { error }),
        ...(malformed && { malformed }),
      };
      request = undefined;
    },
    createClient: () => ({
      request: (_node, body, _replyTimeoutMs, settle) => {
        request = connection.request(dest, body, settle);
      },
      disconnect: () => {},
    }),
    nextProcess: (process) => process + 1,
    warn: (_node, violation) => (malformed = withShortName(violation).name),
  });
  worker.perform(operation, false, () => {});
  const isMatched = replies.every((reply) => connection.receive(dest, reply));
  return { end, request, isMatched };
}
