import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A correct g-counter node as a user writes it: three files and a child actor. */
const sources = {
  'protocol.ts': `import { defineProtocol, message, recordOf, request, Type } from 'maelstate';
export const protocol = defineProtocol({
  add: request({ delta: Type.Number() }),
  read: request({}, { value: Type.Number() }),
  sync: message({ counts: recordOf(Type.Number()) }),
});
`,
  'ticker.ts': `import { assign, emit, setup } from 'xstate';
export const ticker = setup({
  actions: {
    keep: assign({ counts: ({ event }) => event.counts }),
    push: emit(({ context }) => ({ type: 'send', dest: context.peers, body: { type: 'sync', counts: context.counts } })),
  },
  delays: { period: 50 },
}).createMachine({
  id: 'ticker',
  context: ({ input }) => ({ peers: input.peers, counts: {} }),
  initial: 'waiting',
  states: { waiting: { after: { period: { target: 'waiting', reenter: true, actions: 'push' } } } },
  on: { changed: { actions: 'keep' } },
});
`,
  'counter.ts': `import { reply } from 'maelstate';
import { assign, fromCallback, sendTo, setup } from 'xstate';
import { protocol } from './protocol.ts';
import { ticker } from './ticker.ts';
const sum = (counts) => Object.values(counts).reduce((a, b) => a + b, 0);
const max = (a, b) => Object.fromEntries(Object.keys(a).map((id) => [id, Math.max(a[id], b[id] ?? 0)]));
export default setup({
  schemas: protocol,
  actors: { ticker },
  actions: {
    count: assign(({ context: { id, counts }, event }) => ({ counts: { ...counts, [id]: counts[id] + event.body.delta } })),
    merge: assign(({ context, event }) => ({ counts: max(context.counts, event.body.counts) })),
    publish: sendTo('ticker', ({ context }) => ({ type: 'changed', counts: context.counts })),
  },
  guards: { isValid: ({ event }) => event.body.delta >= 0 },
}).createMachine({
  id: 'counter',
  context: ({ input }) => ({ id: input.nodeId, counts: Object.fromEntries(input.nodeIds.map((id) => [id, 0])) }),
  invoke: { id: 'ticker', src: 'ticker', input: ({ context }) => ({ peers: Object.keys(context.counts).filter((id) => id !== context.id) }) },
  on: {
    add: { guard: 'isValid', actions: ['count', 'publish', reply()] },
    read: { actions: reply(({ context }) => ({ value: sum(context.counts) })) },
    sync: { actions: 'merge' },
  },
});
`,
  // Prints what each function of maelstate/testing shows, including its process warnings.
  'library.ts': `import { play, simulate, startNode, verify } from 'maelstate/testing';
import node from './counter.ts';
const subject = { node, workload: 'g-counter' };
const tools = {
  async 'simulate()'() {
    const { valid, summary } = await simulate({ ...subject, nodeCount: 2, timeLimit: 1, quietTime: 1, strict: true });
    return [valid === true, summary];
  },
  async 'verify()'() {
    const { complete, problem, reason } = await verify({ ...subject, nodeCount: 2, operations: 1 });
    return [complete, problem ?? reason];
  },
  async 'play()'() {
    const found = await play({ ...subject, choices: 'start 2\\nask n0 add 1' });
    return [found.length === 0, found.join('\\n')];
  },
  async 'startNode()'() {
    const started = startNode(node);
    const { text } = await started.ask({ type: 'add', delta: 1 });
    await started.tell({ type: 'sync', counts: { n1: 2 } });
    await started.pass(60);
    const { value } = await started.ask({ type: 'read' });
    return [value === 3 && started.sent.length === 2, text];
  },
};
const outputs = {};
const warnings = [];
process.on('warning', ({ message }) => warnings.push(message));
for (const [name, run] of Object.entries(tools)) {
  const [passes, text] = await run().catch(({ message }) => [false, message]);
  await new Promise(setImmediate);
  outputs[name] = { passes, text: [text, ...warnings.splice(0)].join('\\n') };
}
console.log(JSON.stringify(outputs));
`,
  'package.json': '{"type":"module"}',
};

/** Replaces a string that occurs once in a file. */
export type Edit = [file: keyof typeof sources, correct: string, mistaken: string];

/** Writes the project, with maelstate linked into it, and applies the edits. */
export function writeCounterProject(folder: string, edits: readonly Edit[]): void {
  const root = join(import.meta.dirname, '../../..');
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  symlinkSync(root, join(folder, 'node_modules/maelstate'));
  symlinkSync(join(root, 'node_modules/xstate'), join(folder, 'node_modules/xstate'));
  const files = { ...sources };
  for (const [file, correct, mistaken] of edits) {
    const parts = files[file].split(correct);
    if (parts.length !== 2) throw new Error(`"${correct}" must occur once in ${file}`);
    files[file] = parts.join(mistaken);
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}
