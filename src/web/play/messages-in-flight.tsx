import type { MessageVerb } from '../../harness/stepper/step.ts';
import { formatMessageStep } from '../../harness/stepper/message-steps.ts';
import type { StepperMessage } from '../../harness/stepper/message-router.ts';
import { MessageArrow } from '../shared/ring/message-arrow.tsx';
import { type ClusterLayout, getPointOnMessagePath, type Point } from '../shared/ring/layout.ts';
import type { PlacedMessage } from './place-messages.ts';
import type { Player } from './use-player.ts';

interface MessagesInFlightProps {
  player: Player;
  placed: readonly PlacedMessage[];
  /** The messages that were lost in this step, which are marked with a cross. */
  lost: readonly Pick<PlacedMessage, 'message' | 'at'>[];
  layout: ClusterLayout;
  onOpen: (message: StepperMessage) => void;
}

/**
 * Draws in-flight messages as clickable arrows, and animates the messages that were just delivered
 * or lost.
 */
export function MessagesInFlight({ player, placed, lost, layout, onOpen }: MessagesInFlightProps) {
  const { frame, noOpSteps, choose } = player;
  const arrived = frame.effects.flatMap((effect) =>
    effect.type === 'arrived' ? effect.message : [],
  );
  return (
    <g class="messages">
      {arrived.map(({ id, src, dest }) => (
        <g
          key={`arrived ${id}`}
          class="message arrived"
          style={getAnimationStyle(
            getPointOnMessagePath(layout, src, dest, 0.5),
            getPointOnMessagePath(layout, src, dest, 1),
          )}
          aria-hidden="true"
        >
          <MessageArrow layout={layout} src={src} dest={dest} />
        </g>
      ))}
      {lost.map(({ message: { id, src, dest }, at }) => (
        <g
          key={`lost ${id}`}
          class="message lost"
          style={getAnimationStyle(at, at)}
          aria-hidden="true"
        >
          <MessageArrow layout={layout} src={src} dest={dest} />
          <text dy="0.35em">✕</text>
        </g>
      ))}
      {placed.map(({ message, at, label }) => {
        const { id, src, dest } = message;
        const applyAction = (verb: MessageVerb) => choose(formatMessageStep(verb, frame, message));
        const actionsByKey: Record<string, () => void> = {
          Enter: () => applyAction('deliver'),
          x: () => applyAction('drop'),
          d: () => applyAction('double'),
          m: () => onOpen(message),
        };
        // A message on a partitioned link has no effect, but don't dim it: it shows what the
        // partition does.
        const isPartitioned = frame.cut.includes([src, dest].toSorted().join(' '));
        const isNoOp =
          !isPartitioned && noOpSteps.has(formatMessageStep('deliver', frame, message));
        const isReceiverRunning = frame.nodes.every((node) => node.id !== dest || node.isRunning);
        return (
          <g
            key={id}
            class={`message ${isNoOp ? 'idle' : ''}`}
            style={getAnimationStyle(getPointOnMessagePath(layout, src, dest, 0), at)}
            role="button"
            tabindex={0}
            aria-label={`${message.label} from ${src} to ${dest}${isNoOp ? ', has no effect' : ''}`}
            onClick={actionsByKey.Enter}
            onContextMenu={(event) => {
              event.preventDefault();
              onOpen(message);
            }}
            onKeyDown={(event) => {
              const keyAction = actionsByKey[event.key];
              if (!keyAction) return;
              event.preventDefault();
              keyAction();
            }}
          >
            <circle class="target" r={1.4 * layout.unit} />
            <MessageArrow layout={layout} src={src} dest={dest} />
            {label && isReceiverRunning && (
              <text x={label.x} y={label.y} dy="0.35em" class={label.hasRoom ? '' : 'crowded'}>
                {label.text}
              </text>
            )}
            <title>{`${message.label}: click to deliver, or right-click to drop or duplicate`}</title>
          </g>
        );
      })}
    </g>
  );
}

/** Returns the CSS custom properties for the start and end points of an animation. */
function getAnimationStyle(from: Point, to: Point): Record<string, string> {
  return { '--from': `${from.x}px, ${from.y}px`, '--to': `${to.x}px, ${to.y}px` };
}
