// Runs every node in every tool, and compares the outcome with the table in the manual. Real
// processes are tested in `commands.slow.test.ts`.
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { nodeInput, play, simulate, startNode, verify } from 'maelstate/testing';
import { type AnyStateMachine, createMachine } from 'xstate';
import { getShortestPaths } from 'xstate/graph';
import { formatMachineCode } from '../../src/diagram/formats/json.ts';
import { toMermaid } from '../../src/diagram/formats/mermaid.ts';
import { describeStep } from '../../src/harness/player/describe-step.ts';
import { generateScenarioTest } from '../../src/harness/player/generate-test.ts';
import { Playback } from '../../src/harness/player/playback.ts';
import { resolveTestWorkload } from '../../src/harness/runner/test-options.ts';
import { createMachineTarget } from '../../src/harness/stepper/machine-target.ts';
import { suggestOperations } from '../../src/harness/stepper/operation-text.ts';
import { Stepper } from '../../src/harness/stepper/stepper.ts';
import { getOptionDefaults, toNodeDefinition } from '../../src/node/api/define-node.ts';
import { flattenChartStates, readChart } from '../../src/node/statechart/chart.ts';
import type { Body } from '../../src/node/wire/message.ts';
import { runGeneratedTest } from '../support/pages/run-generated-test.ts';
import { createEchoNode } from './features/feature.ts';
import { isSupported, type Row, rows, supportTable } from './rows.ts';

const directory = mkdtempSync(join(tmpdir(), 'matrix-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function prepare({ node, view, options, workload: name, ...row }: Row) {
  const workload = isAbsolute(name) ? (await import(name)).default : name;
  const definition = toNodeDefinition(node)!;
  const program = definition.create({ ...getOptionDefaults(definition.options), ...options });
  const target = createMachineTarget({ ...program, view }, resolveTestWorkload({ workload }));
  const operations = suggestOperations(target.workload, row.nodeCount, new Set());
  const operation = operations.find((text) => !text.startsWith('read'));
  return {
    ...row,
    subject: { node, view, options, workload },
    machine: program.machine,
    target,
    operation,
  };
}

type LoadedRow = Awaited<ReturnType<typeof prepare>>;

/** Returns the request that a client sends for the row's operation. */
function getRequest({ target, operation }: LoadedRow): Body {
  const requests: Body[] = [];
  const createNode: typeof target.createNode = (...args) =>
    Object.assign(target.createNode(...args), {
      deliver: (_src: string, body: Body) => requests.push(body),
    });
  new Stepper({ ...target, createNode }, ['start 1']).choose(`ask n0 ${operation}`);
  return requests.at(-1)!;
}

const listStates = (machine: AnyStateMachine) =>
  flattenChartStates(readChart(machine).root).map(({ path }) => path);

/** Each tool passes for a node that it supports, and throws its reason for any other. */
const tools: Record<string, (row: LoadedRow) => Promise<void> | void> = {
  async Simulator({ subject: { node, options, workload }, nodeCount, load }) {
    const test = { node, options, workload, nodeCount, timeLimit: 2, rate: load?.rate ? 20 : 5 };
    const { valid, summary, history } = await simulate(test);
    if (valid !== true) throw new Error(summary);
    expect(history.map(({ type }) => type)).toContain('ok');
  },

  async 'Model checker'({ subject, bounds }) {
    const { complete, problem } = await verify({
      ...subject,
      operations: 1,
      timeLimit: 20,
      ...bounds,
    });
    expect({ complete, problem }).toEqual({ complete: true, problem: undefined });
  },

  async Player({ subject, target, operation, nodeCount, file }) {
    const election = file ? ['pass n0 2000', 'deliver'] : [];
    const steps = [`start ${nodeCount}`, ...election, `ask n0 ${operation}`];
    expect(await play({ ...subject, choices: steps.join('\n') })).toEqual([]);
    const frames = await new Playback(target).getFrames([
      ...steps,
      'deliver',
      'pass 100',
      'deliver',
    ]);
    const sentences = frames.map((frame, index) => describeStep(frame, frames[index - 1]));
    expect(sentences.join('\n')).toMatch(/n0 replies \w+_ok/);
  },

  Diagrams({ machine }) {
    expect(toMermaid(readChart(machine))).toContain(`state "${machine.id}"`);
    const exported = new Function('createMachine', `return ${formatMachineCode(machine)}`);
    expect(listStates(exported(createMachine))).toEqual(listStates(machine));
  },

  async 'Model tests'(row) {
    const { node, options } = row.subject;
    const body = getRequest(row);
    const paths = getShortestPaths(row.machine, {
      input: nodeInput({ nodeIds: ['n0'] }),
      events: [{ type: body.type, src: 'c1', dest: 'n0', body }],
      serializeState: ({ value }) => JSON.stringify(value),
    });
    expect(paths).not.toHaveLength(0);
    for (const { steps } of paths) {
      const started = startNode(node, { options, nodeIds: ['n0'] });
      // Step 0 starts the machine, so this sends the path's requests and one more.
      for (const _ of steps) expect((await started.ask(body)).type).toBe(`${body.type}_ok`);
    }
  },
};

/** The reason that a rejection must give, by table entry. */
const rejections: [group: RegExp, reason: RegExp][] = [
  [/Asynchronous/, /never completes in simulated time|promise/],
  [/Promises/, /promise/],
  [/Callbacks/, /callback|observable|timer|setTimeout/],
  [/Private/, /context\.value is/],
  [/Module variables/, /hidden state/],
  [/services/, /(seq|lin)-kv/],
  [/kafka/, /workload "kafka"/],
];

describe.each(rows)('$name', (row) => {
  const names = Object.keys(tools);
  for (const tool of names.filter((name) => isSupported(row, name))) {
    it(`works in: ${tool}`, async () => {
      expect.hasAssertions();
      await tools[tool]!(await prepare(row));
    });
  }
  for (const tool of names.filter((name) => !isSupported(row, name))) {
    it(`is rejected by: ${tool}`, async () => {
      const [, reason] = rejections.find(([group]) => group.test(row.group))!;
      await expect(tools[tool]!(await prepare(row))).rejects.toThrow(reason);
    });
  }

  const { createBuggyNode, view, options, bounds } = row;
  if (!createBuggyNode || !isSupported(row, 'Model checker')) return;
  it('has a bug variant whose generated test fails on the bug and passes on the fix', async () => {
    const node = createBuggyNode();
    const { problem, counterexample = '' } = await verify({
      timeLimit: 20,
      node,
      view,
      options,
      workload: 'echo',
      operations: 1,
      ...bounds,
    });
    expect(problem).toBe('a node failed');
    const choices = counterexample.split('\n');
    const { target } = await prepare({ ...row, node });
    const frames = await new Playback(target).getFrames(choices);
    expect(describeStep(frames.at(-1)!, frames.at(-2))).toMatch(/becomes failed|restarts/);
    const test = generateScenarioTest(
      { file: 'node.ts', workload: 'echo', hasView: true, options },
      choices,
      'node:test',
    );
    await expect(runGeneratedTest(test, node, view)).rejects.toThrow('a node failed');
    await runGeneratedTest(test, row.node, view);
  });
});

it('covers every row and column of the table in the manual', () => {
  expect(new Set(supportTable.cells.keys())).toEqual(new Set(rows.map(({ group }) => group)));
  expect(supportTable.tools).toEqual(Object.keys(tools).filter((name) => name !== 'Diagrams'));
});

it.each(supportTable.tools)(
  'performs synchronous I/O and ignores an unread module variable: %s',
  async (tool) => {
    const file = join(directory, tool);
    let calls = 0;
    const node = createEchoNode({ entry: () => appendFileSync(file, `${++calls}\n`) });
    const row = rows.find(({ group }) => group === 'Synchronous I/O')!;
    await tools[tool]!(await prepare({ ...row, node }));
    expect(readFileSync(file, 'utf8')).toMatch(/^1\n/);
  },
);
