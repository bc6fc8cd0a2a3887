import { useEffect, useRef } from 'preact/hooks';
import type { Player } from '../use-player.ts';

/** Lists the executed and upcoming steps of the current run, and the other branches. */
export function StepList({ player }: { player: Player }) {
  const { choices, at, others } = player.branches;
  const firstViolation = player.frames.findIndex(({ problem }) => problem !== undefined);
  /**
   * Returns whether this step is the first to violate an invariant or to make a failure
   * unavoidable.
   */
  const causesFailure = (index: number) =>
    index + 1 === player.predictedFailure?.since || index === firstViolation;
  const current = useRef<HTMLLIElement>(null);
  useEffect(() => {
    const { current: step } = current;
    const list = step?.parentElement;
    if (!step || !list) return;
    // Scroll the list just enough to show this step and its neighbors, without scrolling the page.
    const { offsetTop: top, offsetHeight: height } = step;
    const minScrollTop = top + 2 * height - list.clientHeight;
    list.scrollTop = Math.max(minScrollTop, Math.min(list.scrollTop, top - height));
    // Move the focus too, so that only one step looks selected.
    if (list.contains(document.activeElement))
      step.querySelector('button')?.focus({ preventScroll: true });
  }, [at]);
  return (
    <section aria-labelledby="steps">
      <h2 id="steps">Steps</h2>
      {!player.subject && choices.length > 1 && (
        <p class="none">
          These nodes run in real time. Going back or switching branches restarts them and replays
          your steps, so the result may differ.
        </p>
      )}
      <ol class="scrolls">
        {choices.map((choice, index) => (
          <li
            // oxlint-disable-next-line react/no-array-index-key
            key={index}
            ref={index === at - 1 ? current : null}
            class={index >= at ? 'ahead' : causesFailure(index) ? 'fatal' : ''}
          >
            <button
              type="button"
              aria-current={index === at - 1 ? 'step' : undefined}
              onClick={() => player.goTo(index + 1)}
            >
              {choice}
            </button>
          </li>
        ))}
      </ol>
      {others.length > 0 && (
        <>
          <h2>Other branches</h2>
          <ul>
            {others.map((run, index) => (
              <li key={run.join()}>
                <button type="button" onClick={() => player.switchTo(index)}>
                  {run.length} {run.length === 1 ? 'step' : 'steps'}, ending with {run.at(-1)}
                </button>
              </li>
            ))}
          </ul>
        </>
      )}
    </section>
  );
}
