import { useEffect, useRef, useState } from 'preact/hooks';
import { Stage } from './stage.tsx';
import { type PlayerConfig, type Player, usePlayer } from './use-player.ts';

const CHALLENGE_TEXT =
  'Your turn: make the cluster lose a value. Click a link to partition it, or click a node to kill it or send it a request.';

/**
 * During autoplay, a step is shown for `STEP_MS`. A step with new text is shown twice as long, plus
 * `MS_PER_CHARACTER` for each character.
 */
const STEP_MS = 700;
const MS_PER_CHARACTER = 45;

/**
 * Renders a compact player for embedding in a documentation page. It starts at the scenario's first
 * prompt, plays automatically while visible, and pauses at each prompt.
 */
export function EmbeddedPlayer(config: PlayerConfig) {
  const player = usePlayer(config);
  const { branches, frame, problem, hasNext, caption, latestCaption, request, isEnd } = player;
  const { at } = branches;
  const [isPlaying, setIsPlaying] = useState(false);
  /** The step at which the user started the challenge to make the cluster lose a value. */
  const [challengeStep, setChallengeStep] = useState<number>();
  const isChallengeStart = challengeStep === at;
  const isVisible = useIsVisible();
  const wantsAutoplay = useRef(!matchMedia('(prefers-reduced-motion: reduce)').matches);
  const sentence = isChallengeStart ? CHALLENGE_TEXT : (latestCaption ?? player.sentence);
  const canLoseValues = player.subject && frame.nodes.some(({ log, values }) => log ?? values);
  const mustPause = request !== undefined || isEnd || !hasNext || problem !== undefined;

  useEffect(() => setIsPlaying(isVisible && wantsAutoplay.current), [isVisible]);
  useEffect(() => {
    if (!isPlaying || mustPause) return undefined;
    const hasNewText = latestCaption === undefined || caption !== undefined;
    const delayMs = hasNewText ? 2 * STEP_MS + MS_PER_CHARACTER * sentence.length : STEP_MS;
    const timer = setTimeout(player.next, delayMs);
    return () => clearTimeout(timer);
  }, [isPlaying, mustPause, branches]);

  const setAutoplay = (shouldPlay: boolean) => {
    wantsAutoplay.current = shouldPlay;
    setIsPlaying(shouldPlay);
  };
  const acceptPrompt = () => {
    setAutoplay(true);
    player.next();
  };
  const fullPlayerUrl = new URL(location.href);
  fullPlayerUrl.searchParams.delete('embedded');

  return (
    <main class="embedded">
      <h1 class="visually-hidden">{config.file}</h1>
      <Stage player={player} isLarge onFocus={undefined} />
      <p class="sentence" role="status">
        {problem ?? frame.problem ?? sentence}{' '}
        {challengeStep !== undefined && at > challengeStep && <ChallengeResult player={player} />}
      </p>
      <div class="buttons controls" role="group" aria-label="Playback controls">
        {request !== undefined && (
          <button type="button" class="main" onClick={acceptPrompt}>
            {request}
          </button>
        )}
        {isEnd && canLoseValues && !isChallengeStart && (
          <button type="button" class="main" onClick={() => setChallengeStep(at)}>
            Your turn
          </button>
        )}
        {isEnd && (
          <button type="button" onClick={() => player.goTo(config.start.branches.at)}>
            Replay
          </button>
        )}
        {!mustPause && (
          <button type="button" aria-pressed={isPlaying} onClick={() => setAutoplay(!isPlaying)}>
            {isPlaying ? 'Pause' : 'Play'}
          </button>
        )}
        <button
          type="button"
          disabled={at === 1}
          onClick={() => (setAutoplay(false), player.goTo(at - 1))}
        >
          Back
        </button>
        <button
          type="button"
          disabled={!hasNext}
          onClick={() => (setAutoplay(false), player.next())}
        >
          Next
        </button>
        <a href={fullPlayerUrl.href} target="_top">
          Open full player
        </a>
      </div>
    </main>
  );
}

/**
 * Shows whether the workload's checker would report a violation if the run continued without
 * further faults.
 */
function ChallengeResult({ player: { isPredictionReady, predictedFailure } }: { player: Player }) {
  if (!isPredictionReady) return null;
  return predictedFailure ? (
    <b class="lost">You did it. {predictedFailure.text}.</b>
  ) : (
    <b>No guarantee is violated.</b>
  );
}

/** Returns whether this page is scrolled into view, even if it is in an iframe. */
function useIsVisible(): boolean {
  const [isVisible, setIsVisible] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => setIsVisible(entries.at(-1)?.isIntersecting ?? false),
      { threshold: 0.4 },
    );
    observer.observe(document.body);
    return () => observer.disconnect();
  }, []);
  return isVisible;
}
