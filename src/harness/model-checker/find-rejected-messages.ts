import type { NodeProgram } from '../../node/api/define-node.ts';
import { isRejection } from '../../node/api/protocol.ts';
import { copyJson } from '../../node/wire/json/copy-json.ts';
import type { Message } from '../../node/wire/message.ts';
import { quote } from '../../node/wire/quote.ts';
import { hasReplyField } from '../cluster/network/network.ts';
import type { TransitionFunction } from './model/transition-function.ts';

/** Maximum number of message types to report. */
const MAX_TYPES = 10;

/**
 * Describes one message of each type that a node sent and that the protocol rejects. The receiver
 * only logs such a message or replies with an error, so it can look like a correct run. This function
 * looks at what was sent, because the search doesn't deliver messages that have no effect.
 */
export function findRejectedMessages(
  { protocol }: NodeProgram,
  transitions: TransitionFunction,
): string[] {
  const byType = new Map<string, string>();
  for (const event of transitions.sentMessages) {
    const message = transitions.events.getMessage(event);
    const { src, dest, body } = message;
    // A reply goes to the requester without being decoded.
    if (hasReplyField(body) || byType.has(body.type)) continue;
    const reason = getRejection(protocol, message);
    if (reason === undefined) continue;
    byType.set(
      body.type,
      `The protocol rejects ${quote(body.type)} from ${src} to ${dest} as malformed, so the machine never receives it: ${reason}`,
    );
    if (byType.size === MAX_TYPES) break;
  }
  return [...byType.values()];
}

function getRejection(protocol: NodeProgram['protocol'], message: Message): string | undefined {
  try {
    const event = protocol.decode({ ...message, body: copyJson(message.body) });
    return isRejection(event) ? event.text : undefined;
  } catch (error) {
    return `its schema threw ${String(error)}`;
  }
}
