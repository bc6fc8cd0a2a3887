import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fromPromise, setup } from 'xstate';

/** Ends or blocks the process, until the file named by `FIXED` exists. */
function misbehave(how: string): true {
  if (existsSync(process.env['FIXED'] ?? '')) return true;
  process.stderr.write('misbehaving\n');
  // The signal comes from another process, as it does from the kernel's OOM killer.
  if (how === 'kill') execFileSync('sh', ['-c', `kill -9 ${process.pid}`]);
  else execFileSync('sleep', ['8']);
  return true;
}

export default setup({
  actors: {
    wait: fromPromise(() => new Promise(() => {})),
    misbehave: fromPromise<true, string>(async ({ input }) => misbehave(input)),
  },
}).createMachine({
  id: 'job',
  initial: 'idle',
  states: {
    idle: { on: { wait: 'waiting', kill: 'killing', stall: 'stalling', timer: 'timing' } },
    waiting: { invoke: { src: 'wait' } },
    killing: { invoke: { src: 'misbehave', input: 'kill', onDone: 'finished' } },
    stalling: { invoke: { src: 'misbehave', input: 'stall', onDone: 'finished' } },
    timing: { after: { 100: { guard: () => misbehave('kill'), target: 'finished' } } },
    finished: {},
  },
});
