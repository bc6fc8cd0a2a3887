import fs from 'node:fs';
import { getCurrentSandbox, type Sandbox } from './sandbox.ts';

/** A sandbox that is notified when its node writes to stdout other than through `console`. */
export interface StdoutListener extends Sandbox {
  onStdoutWrite?: (() => void) | undefined;
}

/** `appendFileSync` and file streams call these functions. */
const FILE_WRITERS = ['write', 'writeSync', 'writev', 'writevSync', 'writeFileSync'] as const;

/** All copies of this module share the state, because each function is patched only once. */
const STATE_KEY = Symbol.for('maelstate.stdout');
const state = ((fs as { [STATE_KEY]?: State })[STATE_KEY] ??= { patched: new WeakSet() });

interface State {
  patched: WeakSet<object>;
  /** Whether `console` is about to write to stdout, or is writing to it. */
  isConsoleWrite?: boolean;
}

/** Reports writes to stdout to the sandbox of the running node. The writes still take place. */
export function watchStdout(): void {
  watchWriter(process.stdout, 'write', () => true);
  for (const name of FILE_WRITERS)
    watchWriter(fs, name, (file) => file === 1 || file === '/dev/stdout');
  exemptConsole();
}

function watchWriter<O extends object>(
  owner: O,
  name: keyof O & string,
  isStdout: (firstArgument: unknown) => boolean,
): void {
  const real = owner[name];
  if (typeof real !== 'function' || state.patched.has(real)) return;
  // The function may be a test's spy, whose properties must stay current.
  const watched = new Proxy(real, {
    apply(target, self, args) {
      if (isStdout(args[0]) && !state.isConsoleWrite)
        (getCurrentSandbox() as StdoutListener | undefined)?.onStdoutWrite?.();
      try {
        return Reflect.apply(target, self, args);
      } finally {
        state.isConsoleWrite = false;
      }
    },
  });
  state.patched.add(watched);
  Reflect.set(owner, name, watched);
}

/**
 * In a node process, `console` writes to stderr, and so do loggers that use its stream, such as
 * winston. Both read `console._stdout` just before they write.
 */
function exemptConsole(): void {
  if (state.patched.has(console)) return;
  state.patched.add(console);
  let stream: unknown = Reflect.get(console, '_stdout');
  Reflect.defineProperty(console, '_stdout', {
    get() {
      state.isConsoleWrite = stream === process.stdout;
      return stream;
    },
    set(value) {
      stream = value;
    },
  });
}
