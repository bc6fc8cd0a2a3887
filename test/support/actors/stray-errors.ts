import { setTimeout as delay } from 'node:timers/promises';
import { createMachine, fromCallback, fromPromise } from 'xstate';
import { ActorHostFixture } from './actor-host-fixture.ts';

// Prints the status of actors whose code throws uncaught errors. This runs as a separate process
// because Jest intercepts uncaught errors.

process.once('uncaughtException', () => process.exit(1)); // like the CLI

const timer = fromCallback(() => {
  setTimeout(() => {
    throw new Error('thrown late');
  }, 5);
});
const promise = fromPromise(() => {
  void Promise.reject(new Error('rejected'));
  return new Promise(() => {});
});
const healthy = fromPromise(() => new Promise(() => {}));

const fixture = new ActorHostFixture(
  createMachine({
    initial: 'idle',
    states: {
      idle: {
        on: {
          timer: 'timer',
          promise: 'promise',
          healthy: 'healthy',
          action: {
            actions: () => void delay(1).then(() => Promise.reject(new Error('not awaited'))),
          },
        },
      },
      timer: { invoke: { src: timer } },
      promise: { invoke: { src: promise } },
      healthy: { invoke: { src: healthy } },
    },
  }),
);
const ids = ['promise', 'timer', 'healthy'];
for (const type of [...ids, 'action']) {
  await fixture.send(type, { type });
  await delay(50); // Outlasts the actor's own timer, so that the errors occur in order.
}
const statuses = ids.map((id) => {
  const { status, error = null } = fixture.view(id);
  return [id, [status, error]];
});
process.stdout.write(JSON.stringify({ ...Object.fromEntries(statuses), logged: fixture.logs }));
process.exit();
