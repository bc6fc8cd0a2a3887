import { formatMessageStep } from '../stepper/message-steps.ts';
import type { MessageVerb } from '../stepper/step.ts';
import type { StepperMessage } from '../stepper/message-router.ts';
import type { Frame, NodeFrame } from './frame.ts';

/** Returns a `deliver` step for each in-flight message. */
export function listDeliverySteps(frame: Frame): string[] {
  return frame.waiting.map((message) => formatMessageStep('deliver', frame, message));
}

/**
 * Returns the next step of automatic playback. In order of priority, the step delivers the oldest
 * message that has an effect, delivers all remaining messages, or advances time to the next timer.
 *
 * @param idle The steps that would have no effect.
 * @returns `undefined` if no message or timer is pending
 */
export function getNextAutomaticStep(
  frame: Frame,
  idle: Pick<ReadonlySet<string>, 'has'>,
): string | undefined {
  const next = listDeliverySteps(frame).find((choice) => !idle.has(choice));
  if (next !== undefined) return next;
  if (frame.waiting.length > 0) return 'deliver';
  const ms = Math.min(...frame.nodes.map(({ nextTimerMs = Infinity }) => nextTimerMs));
  return ms === Infinity ? undefined : `pass ${Math.max(1, Math.ceil(ms))}`;
}

/** A menu item: a step that the user can apply, with its label. */
interface StepOption {
  label: string;
  choice: string;
}

/** Returns the menu items for a node. */
export function getNodeStepOptions(node: NodeFrame, operations: readonly string[]): StepOption[] {
  const { id, isRunning, stores, nextTimerMs = Infinity } = node;
  if (!isRunning) {
    const emptyRestart = { label: 'Restart with an empty disk', choice: `restart ${id} empty` };
    return [{ label: 'Restart', choice: `restart ${id}` }, ...(stores ? [emptyRestart] : [])];
  }
  const timer = { label: `Fire timer (due in ${Math.ceil(nextTimerMs)} ms)`, choice: `fire ${id}` };
  return [
    ...operations.map((operation) => ({
      label: `Send: ${operation}`,
      choice: `ask ${id} ${operation}`,
    })),
    ...(nextTimerMs === Infinity ? [] : [timer]),
    { label: 'Kill', choice: `kill ${id}` },
    { label: 'Partition', choice: `cut ${id}` },
    { label: 'Heal links', choice: `heal ${id}` },
  ];
}

/** Returns the menu items for an in-flight message. */
export function getMessageStepOptions(message: StepperMessage, frame: Frame): StepOption[] {
  const createOption = (label: string, verb: MessageVerb) => ({
    label,
    choice: formatMessageStep(verb, frame, message),
  });
  return [
    createOption('Deliver', 'deliver'),
    createOption('Drop', 'drop'),
    createOption('Duplicate', 'double'),
  ];
}
