import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

/** Time that the main thread has to acknowledge Ctrl-C before the process is killed. */
const ACK_TIMEOUT_MS = 800;

const [PRESSED, ACKNOWLEDGED] = [0, 1];

/**
 * Source of the listener thread. A busy main thread cannot handle signals, but Node.js delivers
 * SIGINT to any script that runs with `breakOnSigint`.
 */
const LISTENER_SOURCE = `
  const { writeSync } = require('node:fs');
  const { runInNewContext } = require('node:vm');
  const { parentPort, workerData: state } = require('node:worker_threads');
  const wait = (ms) => Atomics.wait(state, ${ACKNOWLEDGED}, 0, ms);
  parentPort.postMessage('ready');
  try {
    runInNewContext('wait()', { wait }, { breakOnSigint: true });
  } catch {
    Atomics.store(state, ${PRESSED}, 1);
    if (wait(${ACK_TIMEOUT_MS}) === 'timed-out') {
      if (require('node:tty').isatty(2)) writeSync(2, '\\x1b[?25h\\n'); // A progress bar hides the cursor.
      writeSync(2, 'Interrupted during a long-running step. Results saved so far are preserved.\\n');
      process.kill(process.pid, 'SIGINT'); // No handler remains, so this terminates the process.
    }
  }
`;

/** After a `breakOnSigint` script, Node.js ignores the process's listeners until they are added again. */
function restoreSigintListeners(): void {
  const listeners = process.rawListeners('SIGINT') as (() => void)[];
  process.removeAllListeners('SIGINT');
  for (const listener of listeners) process.on('SIGINT', listener);
}

/**
 * Detects Ctrl-C while the main thread is busy. Poll `isPressed` regularly, or Ctrl-C kills the
 * process.
 */
export class CtrlC {
  readonly #state = new Int32Array(new SharedArrayBuffer(8));
  readonly #listener = new Worker(LISTENER_SOURCE, { eval: true, workerData: this.#state });
  readonly #exited = new Promise((resolve) => this.#listener.once('exit', resolve));

  /** Starts the listener thread, and resolves when it is ready. */
  static async watch(): Promise<CtrlC> {
    const ctrlC = new CtrlC();
    await once(ctrlC.#listener, 'message');
    ctrlC.#listener.unref();
    return ctrlC;
  }

  /** Whether Ctrl-C was pressed. The caller should end soon after. */
  get isPressed(): boolean {
    const isPressed = Atomics.load(this.#state, PRESSED) === 1;
    if (isPressed) this.#acknowledge();
    return isPressed;
  }

  /** Stops listening, and resolves when Ctrl-C has its previous behavior. */
  async end(): Promise<void> {
    this.#acknowledge();
    this.#listener.ref();
    await this.#exited;
    restoreSigintListeners();
  }

  #acknowledge(): void {
    Atomics.store(this.#state, ACKNOWLEDGED, 1);
    Atomics.notify(this.#state, ACKNOWLEDGED);
  }
}

const POLL_INTERVAL_MS = 50;

/**
 * Runs a task that executes user code on this thread. Ctrl-C aborts the signal, or ends the process if the user code
 * never returns to the event loop.
 */
export async function runWithCtrlC<T>(run: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const ctrlC = await CtrlC.watch();
  const controller = new AbortController();
  const poll = setInterval(() => {
    if (ctrlC.isPressed) controller.abort();
  }, POLL_INTERVAL_MS);
  try {
    return await run(controller.signal);
  } finally {
    clearInterval(poll);
    await ctrlC.end();
  }
}
