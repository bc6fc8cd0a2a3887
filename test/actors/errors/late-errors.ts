// An application whose invocation rejects twice after `close()`. The second time, its logger is closed.
import { EventEmitter, once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { serve } from 'maelstate/service';
import { createMachine, fromPromise } from 'xstate';

process
  .on('uncaughtException', () => process.exit(1))
  .on('unhandledRejection', () => process.exit(1));

const mailServer = new EventEmitter();
async function sendReceipt(name: string) {
  await once(mailServer, name);
  throw new Error(`${name} receipt failed, apiKey: sample-key`);
}
const src = fromPromise(async () => ['first', 'second'].forEach(sendReceipt));
const states = { paying: { invoke: { src, onDone: 'paid' } }, paid: {} };
const machine = createMachine({ id: 'invoice', initial: 'paying', states });

let isLoggerClosed = false;
function log(text: string) {
  if (isLoggerClosed) throw new Error('The logger is closed');
  process.stdout.write(`${text}\n`);
}

const options = { ...(JSON.parse(process.argv[2]!) as object), log, totalTimeoutMs: 60_000 };
const invoices = await serve({ default: machine, redact: ['apiKey'] }, options);
await invoices.start('a');
await invoices.waitFor('a', 'paid');
await invoices.close();
mailServer.emit('first');
await nextTurn();
isLoggerClosed = true;
mailServer.emit('second');
