import { defineProtocol, message, type NodeInput, request } from 'maelstate';
import { type AnyStateMachine, enqueueActions, setup } from 'xstate';
import type { NodeProgram } from '../../../../src/node/api/define-node.ts';
import type { HistoryEvent } from '../../../../src/harness/history/history.ts';
import { explainRun } from '../../../../src/harness/report/explain-run.ts';
import type { JournalLine } from '../../../../src/harness/results/read-journal.ts';
import { runSimulation } from '../../../../src/harness/runner/simulate.ts';
import {
  completeOptions,
  resolveFaultSchedule,
  type TestOptions,
} from '../../../../src/harness/runner/test-options.ts';
import { createMachineProgram } from '../../../support/simulated-test.ts';

/** The state of a broadcast node, and the actions that a wire format can take. */
export interface Self {
  id: string;
  peers: string[];
  neighbors: string[];
  values: Set<number>;
  send(dests: string | string[], body: object): void;
  store(value: number, from?: string): void;
}

/**
 * Returns a node's handlers: `stored` for each new value, `tick` for its timer, and one for each
 * message type.
 */
export type WireFormat = (self: Self) => Record<string, (argument: any, from: any) => unknown>;

/** One start of a node, as the node itself recorded it. Times are in milliseconds. */
export interface NodeLife {
  id: string;
  storedAt: Map<number, number>;
  /** The time of the last message or timer that the node handled. */
  lastActiveAt: number;
}

const TICK_MS = 170;
const REQUEST_TYPES = ['topology', 'broadcast', 'read'];
const MESSAGE_TYPES = ['push', 'ack', 'status', 'have', 'want', 'sync'];

const schemas = defineProtocol({
  ...Object.fromEntries(REQUEST_TYPES.map((type) => [type, request()])),
  ...Object.fromEntries(MESSAGE_TYPES.map((type) => [type, message({})])),
});

/** All tests share one machine, because the simulator makes trial runs for each new machine. */
let format: WireFormat;
let lives: NodeLife[] = [];

function createMachine(): AnyStateMachine {
  const handleByNode = new Map<string, (event: any) => object[]>();
  const start = ({ nodeId: id, nodeIds }: NodeInput) => {
    const life = { id, storedAt: new Map(), lastActiveAt: Date.now() };
    const outbox: object[] = [];
    const peers = nodeIds.filter((other) => other !== id);
    const self: Self = {
      id,
      peers,
      neighbors: peers,
      values: new Set(),
      send: (dests, body) => outbox.push(...[dests].flat().map((dest) => ({ dest, body }))),
      store(value, from) {
        if (self.values.has(value)) return;
        self.values.add(value);
        life.storedAt.set(value, Date.now());
        handlers.stored?.(value, from);
      },
    };
    const handlers = format(self);
    lives.push(life);
    handleByNode.set(id, ({ src, body }) => {
      life.lastActiveAt = Date.now();
      if (body?.type === 'topology') self.neighbors = body.topology[id];
      if (body?.type === 'broadcast') self.store(body.message);
      handlers[body?.type ?? 'tick']?.(body, src);
      const fields = body?.type === 'read' && { messages: [...self.values] };
      if (src?.startsWith('c'))
        self.send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields });
      return outbox.splice(0);
    });
  };
  const actions = enqueueActions(({ context, event, enqueue }: any) => {
    for (const sent of handleByNode.get(context.nodeId)!(event))
      enqueue.emit({ type: 'send', ...sent });
  });
  return setup({ schemas }).createMachine({
    context: ({ input }: any) => input,
    entry: ({ context }: any) => start(context),
    initial: 'up',
    states: { up: { after: { [TICK_MS]: { target: 'up', reenter: true, actions } } } },
    on: Object.fromEntries([...REQUEST_TYPES, ...MESSAGE_TYPES].map((type) => [type, { actions }])),
  } as never) as never;
}

/** Simulates a broadcast test, and explains it as a report does. */
export async function traceProgram(program: NodeProgram, changes: Partial<TestOptions>) {
  const defaults = {
    nodeCount: 4,
    topology: 'line',
    timeLimit: 3,
    quietTime: 2,
    rate: 20,
  } as const;
  const options = completeOptions({
    workload: 'broadcast',
    latency: 100,
    seed: 1,
    ...defaults,
    ...changes,
  });
  const history: HistoryEvent[] = [];
  const lines: JournalLine[] = [];
  const outcome = await runSimulation({
    options,
    program,
    journals: [
      {
        add: (event) => history.push(event),
        sent(sent, time) {
          if (sent.id === 0) lives = []; // Forget the trial runs.
          lines.push({ type: 'send', time, ...sent });
        },
        received: ({ id }, time) => lines.push({ type: 'recv', time, id }),
      },
    ],
  });
  const transcript = { events: () => history, messages: () => lines };
  const run = { ...outcome, options, schedule: resolveFaultSchedule(options), ...transcript };
  const explained = explainRun(run, [], 'maelstrom');
  const evidence = explained.results.findings.flatMap((finding) => finding.evidence);
  return {
    ...explained,
    run,
    history,
    lines,
    values: explained.recording.values?.list ?? [],
    causes: evidence.flatMap(({ precededBy = [] }) => precededBy),
  };
}

const formatProgram = createMachineProgram(createMachine());

/** Like `traceProgram`, for a node with a wire format. Also returns what the nodes recorded. */
export async function traceFormat(wireFormat: WireFormat, changes: Partial<TestOptions> = {}) {
  format = wireFormat;
  const traced = await traceProgram(formatProgram, changes);
  return { ...traced, lives };
}
