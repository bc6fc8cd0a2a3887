import { useEffect, useState } from 'preact/hooks';
import type { Frame } from '../../harness/player/frame.ts';
import { goals } from '../../harness/player/goals.ts';
import type { Player } from './use-player.ts';

/** How long autoplay shows each step at each speed, in milliseconds. */
const stepDurationsMs = { slow: 2400, medium: 1200, fast: 400, 'very fast': 50 };

/** The state and controls of autoplay. */
interface Autoplay {
  isPlaying: boolean;
  toggle: () => void;
  speed: string;
  setSpeed: (pace: string) => void;
  /** The name of the condition that stops autoplay, or an empty string for no condition. */
  goal: string;
  setGoal: (goal: string) => void;
}

/** A stop condition that is available only in scenarios with captions. */
const NEXT_CAPTION = 'the next caption';

/** A caption with this many characters doubles the time that a step is shown. */
const CAPTION_DOUBLING_LENGTH = 30;

/**
 * Advances the run automatically. Stops when the selected condition is met, a violation occurs, a
 * step is rejected, the scenario ends, or there is no next step.
 */
export function useAutoplay(player: Player): Autoplay {
  const {
    frame,
    frames,
    branches,
    problem,
    hasNext,
    predictedFailure,
    caption = '',
    isEnd,
  } = player;
  /**
   * The frame and error at which autoplay started. An error that was already displayed doesn't stop
   * autoplay.
   */
  const [start, setStart] = useState<{ frame: Frame; problem: string | undefined }>();
  const [speed, setSpeed] = useState('medium');
  const [goal, setGoal] = useState('');
  const previousFrame = frames.at(-2) ?? frame;
  const hasViolation =
    frame.problem !== previousFrame.problem || predictedFailure?.since === branches.at;
  const isReached =
    goal === NEXT_CAPTION
      ? caption !== ''
      : goals.find(({ name }) => name === goal)?.isReached(frame, previousFrame);
  const isStepRejected = problem !== undefined && problem !== start?.problem;
  const shouldStop =
    !hasNext || isStepRejected || (frame !== start?.frame && (hasViolation || isReached || isEnd));
  useEffect(() => {
    if (start && shouldStop) setStart(undefined);
    if (!start || shouldStop) return undefined;
    const delayMs =
      stepDurationsMs[speed as keyof typeof stepDurationsMs] *
      (1 + caption.length / CAPTION_DOUBLING_LENGTH);
    const timer = setTimeout(player.next, delayMs);
    return () => clearTimeout(timer);
  }, [start, speed, branches, shouldStop]);
  return {
    isPlaying: start !== undefined,
    toggle: () => setStart(start || !hasNext ? undefined : { frame, problem }),
    speed,
    setSpeed,
    goal,
    setGoal,
  };
}

/** Renders the Play button and the menus for autoplay's stop condition and speed. */
export function AutoplayControls({ running, player }: { running: Autoplay; player: Player }) {
  const { isPlaying, toggle, speed, setSpeed, goal, setGoal } = running;
  return (
    <>
      <button type="button" aria-pressed={isPlaying} disabled={!player.hasNext} onClick={toggle}>
        {isPlaying ? 'Pause' : 'Play'} <kbd>space</kbd>
      </button>
      <select
        aria-label="Stop condition"
        value={goal}
        onChange={({ currentTarget }) => setGoal(currentTarget.value)}
      >
        <option value="">until paused</option>
        {player.scenario?.captions && <option value={NEXT_CAPTION}>until {NEXT_CAPTION}</option>}
        {goals
          .filter(({ isApplicable }) => isApplicable(player.frame))
          .map(({ name }) => (
            <option key={name} value={name}>{`until ${name}`}</option>
          ))}
      </select>
      <select
        aria-label="Playback speed"
        value={speed}
        onChange={({ currentTarget }) => setSpeed(currentTarget.value)}
      >
        {Object.keys(stepDurationsMs).map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </>
  );
}
