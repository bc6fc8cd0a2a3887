import type { Body } from '../../node/wire/message.ts';
import { clip } from '../../node/wire/quote.ts';
import { spellOut } from '../../replication/gossip/protocol/spell-out.ts';

const MAX_LABEL_LENGTH = 32;
const OMITTED_FIELDS = new Set(['msg_id', 'in_reply_to']);

/** Formats a reply to a client. Error text isn't truncated, because it is needed for debugging. */
export function formatReplyLabel(reply: Body): string {
  const { type, code, text } = reply;
  return type === 'error' && typeof text === 'string'
    ? `error ${code}: ${text}`
    : formatMessageLabel(reply);
}

/** Returns a short label for a message: its type and field values, without message IDs. */
export function formatMessageLabel(body: Body): string {
  const fields = Object.entries(spellOut(body)).filter(([name]) => !OMITTED_FIELDS.has(name));
  const values = fields.map(([, value]) =>
    typeof value === 'string' ? value : JSON.stringify(value),
  );
  return clip(values.join(' '), MAX_LABEL_LENGTH);
}
