import { createMachine, fromPromise } from 'xstate';

const WORK_MICROSECONDS = 20_000;

const work = fromPromise(async () => {
  const start = process.cpuUsage();
  for (let used = 0; used < WORK_MICROSECONDS;) {
    const { user, system } = process.cpuUsage(start);
    used = user + system;
  }
});

/** An actor whose promise uses 20 ms of CPU time. */
export default createMachine({
  id: 'job',
  initial: 'queued',
  states: {
    queued: { on: { start: 'running' } },
    running: { invoke: { src: work, onDone: 'finished' } },
    finished: { type: 'final' },
  },
});
