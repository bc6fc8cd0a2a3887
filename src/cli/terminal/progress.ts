import cliProgress from 'cli-progress';
import type { TestOptions } from '../../harness/runner/test-options.ts';
import type { TestProgress } from '../../harness/runner/test-run.ts';
import { runInterruptibly } from './interruption.ts';

const REDRAW_MS = 200;
const LINE_EVERY_MS = 2000;
const BAR_OPTIONS = { barsize: 24, hideCursor: true, clearOnComplete: true };

export interface ProgressDisplay {
  stop(): void;
}

/**
 * Shows the progress of a test on stderr. A terminal gets a progress bar. A file or pipe gets a line
 * every two seconds during the load, and at most one line for each other phase.
 */
export function showProgress(
  getProgress: () => TestProgress,
  { timeLimit }: Pick<TestOptions, 'timeLimit'>,
): ProgressDisplay {
  return process.stderr.isTTY ? showBar(getProgress, timeLimit) : showLines(getProgress, timeLimit);
}

function showBar(getProgress: () => TestProgress, timeLimit: number) {
  const bar = new cliProgress.SingleBar({ ...BAR_OPTIONS, format: '{bar} {text}' });
  const payload = () => ({ text: formatProgress(getProgress(), timeLimit) });
  const redraw = () => bar.update(Math.min(getProgress().loadSeconds, timeLimit), payload());
  bar.start(timeLimit, 0, payload());
  const timer = setInterval(redraw, REDRAW_MS);
  return {
    stop: () => {
      clearInterval(timer);
      bar.stop();
    },
  };
}

function showLines(getProgress: () => TestProgress, timeLimit: number) {
  let lastKey = '';
  const print = () => {
    const progress = getProgress();
    const text = formatProgress(progress, timeLimit);
    // Before and after the load, only the message count changes, so one line per phase is enough.
    const key = `${phases[progress.phase] ?? text} ${progress.hasLoop}`;
    if (key !== lastKey) process.stderr.write(`${text}\n`);
    lastKey = key;
  };
  const timer = setInterval(print, LINE_EVERY_MS);
  return { stop: () => clearInterval(timer) };
}

/** The phases of a test before and after its load. */
const phases: Record<string, string> = {
  launching: 'starting nodes',
  settingUp: 'starting nodes',
  draining: 'waiting for the last replies',
  quiet: 'recovery period before the final reads',
  finishing: 'final reads',
};

function formatProgress(progress: TestProgress, timeLimit: number): string {
  const { phase, loadSeconds, operations, pace, serverMessages } = progress;
  const clock = `${Math.min(loadSeconds, timeLimit).toFixed(0).padStart(3)} of ${timeLimit} s`;
  const done = `${operations} operations, ${pace.toFixed(0)} per second`;
  const phaseLabel = phases[phase] ? `  ${phases[phase]}` : '';
  const loop = progress.hasLoop ? '  nodes keep sending the same message (a loop?)' : '';
  return `${clock}${loop}${phaseLabel}  ${done}, ${serverMessages} messages between nodes and with services`;
}

/** Updates the progress bar's position and its format variables. */
type UpdateProgress = (done: number, values: Record<string, number | string>) => void;

/**
 * Runs a task with a progress bar on stderr. Ctrl-C aborts the task's signal.
 *
 * @param format a `cli-progress` format string
 * @param values initial values of the format's variables
 */
export async function withProgressBar<T>(
  format: string,
  total: number,
  values: Record<string, number | string>,
  run: (signal: AbortSignal, show: UpdateProgress) => Promise<T>,
): Promise<T> {
  const bar = new cliProgress.SingleBar({
    ...BAR_OPTIONS,
    format,
    noTTYOutput: true,
    notTTYSchedule: 5000,
  });
  try {
    return await runInterruptibly((signal) => {
      bar.start(total, 0, values); // Show the bar only after the Ctrl-C handler is installed.
      return run(signal, (done, shown) => void bar.update(done, shown));
    });
  } finally {
    bar.stop();
  }
}
