import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { SimulatedNode } from '../../../../src/harness/cluster/simulated-node/simulated-node.ts';
import type { Message } from '../../../../src/node/wire/message.ts';
import inPlace, { stepNames } from '../../../support/charts/in-place.ts';
import fc from '../../../support/fast-check.ts';
import { createCliRunner } from '../../../support/processes/cli-runner.ts';
import { NodeProcess } from '../../../support/processes/node-process.ts';
import { isThorough, runs } from '../../../support/runs.ts';
import { createMachineProgram } from '../../../support/simulated-test.ts';

const ids = ['n0', 'n1', 'n2'];
/** The maximum number of deliveries per request. Generated nodes can exchange messages forever. */
const MAX_DELIVERIES = 6;

/** Delivers a message to a node and returns the messages that the node sent in response. */
type Handle = (message: Message) => Promise<Message[]>;

const createInitBody = (id: string) => ({ type: 'init', msg_id: 1, node_id: id, node_ids: ids });

function startSimulated(): Handle {
  const pendingCallbacks: (() => void)[] = [];
  let sent: Message[] = [];
  const fail = (text = 'The node stopped unexpectedly') => {
    throw new Error(text);
  };
  const nodes = ids.map((id) => {
    const node = new SimulatedNode({
      id,
      program: createMachineProgram(inPlace),
      generateSeed: () => 1,
      soon: (callback) => pendingCallbacks.push(callback),
      send: (message) => sent.push(message),
      log: fail,
      onEnd: fail,
    });
    node.start();
    node.deliver('c1', createInitBody(id));
    return node;
  });
  return async ({ src, dest, body }) => {
    sent = [];
    nodes[ids.indexOf(dest)]?.deliver(src, body);
    for (let next = pendingCallbacks.shift(); next; next = pendingCallbacks.shift()) next();
    return sent;
  };
}

const cli = createCliRunner();
const processes: NodeProcess[] = [];
afterAll(() => processes.forEach((process) => process.kill()));

async function startProcesses(): Promise<Handle> {
  const source = join(import.meta.dirname, '../../../support/charts/in-place.ts');
  const bin = join(cli.folder, 'in-place');
  await cli.run(['build', source]);
  for (const id of ids) {
    const process = new NodeProcess([], {}, bin);
    processes.push(process);
    await process.ask(createInitBody(id));
  }
  return async (message) => {
    const process = processes[ids.indexOf(message.dest)] as NodeProcess;
    process.messages.length = 0;
    process.write(`${JSON.stringify(message)}\n`);
    // The reply to `finish` follows all output caused by the message.
    await process.ask({ type: 'finish' });
    return process.messages.slice(0, -1);
  };
}

const steps = fc.array(fc.constantFrom(...stepNames), { maxLength: 4 });
const machines = fc.record({
  asked: fc.tuple(steps, steps).map(([before, after]) => [...before, 'answer', ...after]),
  told: steps,
});
const requests = fc.array(
  fc.record({ dest: fc.constantFrom(...ids), value: fc.array(fc.nat(9), { maxLength: 2 }) }),
  { minLength: 1, maxLength: 4 },
);

/** Sends the requests to the nodes and returns a transcript of the messages that the nodes send. */
async function play(
  handle: Handle,
  machine: object,
  clientRequests: { dest: string; value: number[] }[],
) {
  const transcript: string[] = [];
  let msgId = 1000;
  for (const dest of ids) {
    await handle({ src: 'c2', dest, body: { type: 'become', msg_id: ++msgId, ...machine } });
  }
  for (const { dest, value } of clientRequests) {
    const waiting = [
      { src: 'c2', dest, body: { type: 'ask', msg_id: ++msgId, value } },
    ] as Message[];
    for (let count = 0; count < MAX_DELIVERIES && waiting.length > 0; count++) {
      const sent = await handle(waiting.shift() as Message);
      for (const message of sent) {
        const { msg_id: _number, ...body } = message.body;
        transcript.push(`${message.src} ${message.dest} ${JSON.stringify(body)}`);
      }
      waiting.push(...sent.filter((message) => ids.includes(message.dest)));
    }
  }
  return transcript;
}

it('machines that mutate data in place send the same messages in simulation and as processes', async () => {
  const [simulated, real] = [startSimulated(), await startProcesses()];
  const property = fc.asyncProperty(machines, requests, async (machine, clientRequests) => {
    expect(await play(simulated, machine, clientRequests)).toEqual(
      await play(real, machine, clientRequests),
    );
  });
  await fc.assert(property, { numRuns: runs(30), endOnFailure: !isThorough });
});
