// Prints what newer APIs return in a simulated node, in a step of a test actor, and outside both.
import crypto from 'node:crypto';
import { startActors } from 'maelstate/testing';
import { createMachine } from 'xstate';
import { runDeterministically } from '../../../../src/actors/system/deterministic.ts';

const startTime = Number(process.argv[2]);
const { Now } = globalThis.Temporal;

const read = () => ({
  instant: Now.instant().epochMilliseconds,
  zoned: Now.zonedDateTimeISO().epochMilliseconds,
  dateTime: String(Now.plainDateTimeISO('UTC')),
  date: String(Now.plainDateISO('+09:00')),
  time: String(Now.plainTimeISO('+09:00')),
  uuid: crypto.randomUUIDv7?.(),
});
const simulate = async () =>
  (await startActors(createMachine({ context: read }), { startTime }).start('a')).context;
const step = () => runDeterministically(startTime, 'seed', read);

const pairs = [
  [await simulate(), await simulate()],
  [step(), step()],
];
process.stdout.write(JSON.stringify({ pairs, outside: read() }));
