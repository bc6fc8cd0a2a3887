import { toCanonicalJson } from '../../node/wire/json/canonical-json.ts';
import type { Message } from '../../node/wire/message.ts';
import { type MessageVerb, type ScenarioStep, formatStep } from './step.ts';
import type { StepperMessage } from './message-router.ts';

/** Anything that lists the in-flight messages in send order, such as a `Stepper`. */
export interface InFlight {
  waiting: readonly StepperMessage[];
}

/** Returns the step that delivers, drops, or duplicates one in-flight message. */
export function toMessageStep(
  verb: MessageVerb,
  { waiting }: InFlight,
  message: StepperMessage,
): ScenarioStep {
  const { src, dest } = message;
  const onLink = waiting.filter((other) => other.src === src && other.dest === dest);
  const place = onLink.length === 1 ? undefined : onLink.indexOf(message) + 1;
  return { verb, link: { src, dest, place } };
}

/** Like `toMessageStep`, but returns a line of a scenario. */
export function formatMessageStep(
  verb: MessageVerb,
  inFlight: InFlight,
  message: StepperMessage,
): string {
  return formatStep(toMessageStep(verb, inFlight, message));
}

/**
 * Finds the in-flight message that corresponds to a message from another run. Prefers equal
 * content, and falls back to the same type on the same link.
 */
export function findMatchingMessage(
  { src, dest, body }: Message,
  { waiting }: InFlight,
): StepperMessage | undefined {
  const candidates = waiting.filter(
    (other) => other.src === src && other.dest === dest && other.body.type === body.type,
  );
  return (
    candidates.find((other) => serializeContents(other) === serializeContents({ body })) ??
    candidates[0]
  );
}

/** Serializes a message body without its message IDs, which differ between hosts. */
function serializeContents({ body }: Pick<Message, 'body'>): string {
  const { msg_id: _msgId, in_reply_to: _inReplyTo, ...contents } = body;
  return toCanonicalJson(contents);
}
