import type { MessageVerb } from '../../../harness/stepper/step.ts';
import { formatMessageStep } from '../../../harness/stepper/message-steps.ts';
import type { Player } from '../use-player.ts';

/** Lists the messages in flight, with buttons to deliver or drop each message. */
export function InFlightList({ player }: { player: Player }) {
  const { frame, frames, noOpSteps, choose } = player;
  const sentCount = frames.flatMap(({ effects }) =>
    effects.filter(({ type }) => type === 'sent'),
  ).length;
  return (
    <section aria-labelledby="waiting">
      <h2 id="waiting">
        In flight: {frame.waiting.length} <small>of {sentCount} sent so far</small>
      </h2>
      <ul class="scrolls">
        {frame.waiting.map((message) => {
          const { id, src, dest, label } = message;
          const getStep = (verb: MessageVerb) => formatMessageStep(verb, frame, message);
          const route = `${src} → ${dest}`;
          return (
            <li key={id} class={noOpSteps.has(getStep('deliver')) ? 'idle' : ''}>
              <button type="button" onClick={() => choose(getStep('deliver'))}>
                <span class="visually-hidden">Deliver </span>
                {route} <b>{label}</b>
              </button>
              <button type="button" onClick={() => choose(getStep('drop'))}>
                Drop
                <span class="visually-hidden">
                  {' '}
                  {route} {label}
                </span>
              </button>
            </li>
          );
        })}
      </ul>
    </section>
  );
}
