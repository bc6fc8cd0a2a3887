import { execFile, type ExecFileException } from 'node:child_process';
import { promisify } from 'node:util';
import { connect } from 'maelstate/client';
import { assign, fromPromise, setup } from 'xstate';

export const STEPS = ['own', 'other', 'child', 'action', 'declined', 'timer'] as const;
export type Step = (typeof STEPS)[number];

/** An application sets the in-process clients. Under `maelstate run`, promises call the service over HTTP. */
export const application: { clients?: Promise<{ own: any; other: any }> } = {};

function getClients() {
  const address = `http://127.0.0.1:${process.env.PORT}`;
  application.clients ??= connect('job', { address, totalTimeoutMs: Infinity }).then((own) => ({
    own,
    other: own,
  }));
  return application.clients;
}

let sigterm: Promise<unknown> | undefined;

/**
 * If a process group gets SIGTERM, Node.js can report a child's exit before its own signal. The
 * service can't blame that failure on the shutdown, so it is reported right after the signal instead.
 */
async function runChild(signal?: AbortSignal): Promise<void> {
  sigterm ??= new Promise((resolve) => process.once('SIGTERM', resolve));
  try {
    await promisify(execFile)('sleep', ['0.3'], { signal });
  } catch (error) {
    if ((error as ExecFileException).signal === 'SIGTERM') await sigterm;
    throw error;
  }
}

/** Starts a job that has only a timer, and waits for it. */
const delegate = (client: 'own' | 'other') =>
  fromPromise<void, string>(async ({ input: id, signal }) => {
    const jobs = (await getClients())[client];
    await jobs.start(id, ['timer']);
    await jobs.waitFor(id, 'done', { signal });
  });

/** Returns a machine that runs the steps in its input, and records whether each one succeeded. */
export function createJob(id: string) {
  const record = (result: string) => ({
    target: 'next',
    actions: assign(({ context: { steps, results } }: any) => ({
      results: [...results, `${steps[results.length]} ${result}`],
    })) as never,
  });
  const invoke = (src: 'own' | 'other' | 'child' | 'declined') => ({
    invoke: {
      src,
      input: ({ self, context }: any) => `${self.id}-${context.results.length}`,
      onDone: record('succeeded'),
      onError: record('failed'),
    } as never,
  });
  return setup({
    types: { context: {} as { steps: Step[]; results: string[] }, input: {} as Step[] },
    actors: {
      own: delegate('own'),
      other: delegate('other'),
      child: fromPromise(({ signal }) => runChild(signal)),
      declined: fromPromise(async ({ signal }) => {
        await runChild(signal);
        throw new Error('declined');
      }),
    },
    actions: {
      // An action can run again after it has sent its event, so the event names its step.
      report: async ({ self, context }) => {
        await runChild();
        self.send({ type: 'reported', index: context.results.length });
      },
    },
  }).createMachine({
    id,
    context: ({ input }) => ({ steps: input, results: [] }),
    initial: 'next',
    states: {
      next: {
        always: [
          ...STEPS.map((step) => ({
            guard: ({ context }: any) => context.steps[context.results.length] === step,
            target: step,
          })),
          { target: 'done' },
        ],
      },
      own: invoke('own'),
      other: invoke('other'),
      child: invoke('child'),
      declined: invoke('declined'),
      action: {
        entry: 'report',
        on: {
          reported: {
            guard: ({ context, event }) => event.index === context.results.length,
            ...record('succeeded'),
          },
        },
      },
      timer: { after: { 300: record('succeeded') } },
      done: {},
    },
  });
}

export default createJob('job');
