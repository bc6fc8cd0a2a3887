import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import {
  type AnyActorRef,
  assign,
  cancel,
  createMachine,
  fromPromise,
  raise,
  sendParent,
  setup,
  spawnChild,
  stopChild,
} from 'xstate';

const HOUR = 3_600_000;

test('a parent receives the result of every child that it spawned without an ID or with a duplicate ID', async () => {
  const mail = fromPromise<string, string>(({ input }) => {
    return new Promise((resolve) => setTimeout(resolve, HOUR, input));
  });
  const recordOutput: any = assign({
    sent: ({ context, event }: any) => [...context.sent, event.output],
  });
  const machine = setup({ actors: { mail } }).createMachine({
    id: 'letters',
    context: { sent: [] },
    on: {
      write: { actions: spawnChild('mail', { input: ({ event }) => event['to'] }) },
      remind: { actions: spawnChild('mail', { id: 'same', input: ({ event }) => event['to'] }) },
      'xstate.done.actor.*': { actions: recordOutput },
    },
  });
  const letters = startActors(machine);
  for (const to of ['ann', 'bob']) await letters.send('1', { type: 'write', to });
  await letters.restart();
  for (const to of ['eve', 'joe']) await letters.send('1', { type: 'remind', to });
  await letters.restart();
  expect((await letters.get('1')).running).toHaveLength(4);
  await letters.pass(2 * HOUR);
  const { context, running } = await letters.get('1');
  expect([...context.sent].toSorted()).toEqual(['ann', 'bob', 'eve', 'joe']);
  expect(running).toBeUndefined();
});

test('a finished child can be read, stopped, and sent events, even after a restart', async () => {
  const worker = setup({}).createMachine({
    id: 'worker',
    context: { jobs: 0 },
    initial: 'works',
    on: { job: { actions: assign({ jobs: ({ context }) => context.jobs + 1 }) } },
    states: { works: { on: { finish: 'rests' } }, rests: { type: 'final' } },
    output: ({ context }) => context.jobs,
  });
  const forward = (type: string) => ({
    actions: ({ context }: any) => context.worker.send({ type }),
  });
  const machine = setup({
    types: { context: {} as { worker: AnyActorRef; seen: unknown[] } },
    actors: { worker },
  }).createMachine({
    id: 'office',
    context: ({ spawn }) => ({ worker: spawn('worker', { id: 'worker' }), seen: [] }),
    on: {
      job: forward('job'),
      finish: forward('finish'),
      stop: { actions: stopChild(({ context }) => context.worker) },
      ask: {
        actions: assign({
          seen: ({ context: { worker: child, seen }, self }) => {
            const { status, output, context } = child.getSnapshot();
            return [
              ...seen,
              status,
              output,
              context.jobs,
              child === self.getSnapshot().context.worker,
            ];
          },
        }),
      },
    },
  });
  const offices = startActors(machine);
  for (const type of ['job', 'finish', 'stop', 'ask', 'job', 'stop', 'ask']) {
    await offices.send('1', { type });
    await offices.restart();
  }
  const seen = ['done', 1, 1, true];
  expect(await offices.get('1')).toMatchObject({
    status: 'active',
    context: { seen: [...seen, ...seen] },
  });
});

test('cancel matches delayed events by ID as in XState, even after a restart', async () => {
  const raiseLater = (type: string, id?: string) => {
    return raise({ type }, { delay: HOUR, ...(id !== undefined && { id }) });
  };
  const recordEvent: any = assign({
    heard: ({ context, event }: any) => [...context.heard, event.type],
  });
  const machine = createMachine({
    id: 'notes',
    context: { heard: [] },
    entry: [
      raiseLater('unnamed'),
      raiseLater('empty', ''),
      raiseLater('first', 'same'),
      raiseLater('second', 'same'),
    ] as any,
    on: {
      cancel: { actions: [cancel(''), cancel('same'), cancel('none')] },
      '*': { actions: recordEvent },
    },
  });
  const notes = startActors(machine);
  await notes.start('1');
  await notes.restart();
  await notes.send('1', { type: 'cancel' });
  await notes.restart();
  await notes.pass(HOUR);
  expect((await notes.get('1')).context).toEqual({ heard: ['unnamed', 'first'] });
});

test('a delayed event keeps shared references and undefined properties across a restart', async () => {
  const parcel = { name: 'tea' };
  const child = createMachine({
    entry: sendParent(
      { type: 'arrive', parcels: [parcel, parcel], note: undefined },
      { delay: HOUR },
    ),
  });
  const arrive: any = assign({
    is: ({ event: { parcels, ...others } }: any) => [parcels[0] === parcels[1], 'note' in others],
  });
  const machine = setup({ actors: { child } }).createMachine({
    id: 'door',
    context: { is: [] },
    invoke: { src: 'child' },
    on: { arrive: { actions: arrive } },
  });
  const doors = startActors(machine);
  await doors.start('1');
  await doors.restart();
  await doors.pass(HOUR);
  expect((await doors.get('1')).context).toEqual({ is: [true, true] });
});
