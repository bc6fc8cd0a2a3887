import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { some } from '../../support/runs.ts';
import { type Edit, writeCounterProject } from './counter-project.ts';

interface Mistake {
  name: string;
  edits: Edit[];
  /** Strings that every tool must show. */
  shows: string[];
  /** The commands to run. Default: all commands, and the functions of `maelstate/testing`. */
  tools?: string[];
}

/** One mistake for each path that a diagnostic can take. CI runs these. */
const causes: Mistake[] = [
  {
    name: 'a crash in a child actor, beside a warning',
    edits: [
      ['ticker.ts', 'event.counts', 'event.body.counts'],
      [
        'counter.ts',
        "['count',",
        "[emit({ type: 'log', level: 'warning', text: 'miscount' }), 'count',",
      ],
      ['counter.ts', 'import { assign,', 'import { assign, emit,'],
    ],
    shows: ['child actor "ticker"', "(reading 'counts')", 'ticker.ts:4', 'miscount'],
  },
  {
    name: 'a crash with a multiline message and no stack frame',
    edits: [['counter.ts', 'event.body.delta >= 0', 'event.body.delta.isPositive()']],
    shows: ['isValid', 'isPositive is not a function'],
    tools: ['test', 'verify'],
  },
  {
    name: 'a crash while a child actor and an interval keep running',
    edits: [
      ['counter.ts', "sendTo('ticker'", "sendTo('tikcer'"],
      ['ticker.ts', "id: 'ticker',", "id: 'ticker', entry: () => setInterval(() => {}, 99),"],
    ],
    shows: ['exited unexpectedly', 'tikcer'],
    tools: ['test'],
  },
  {
    name: 'an error while the module loads',
    edits: [['ticker.ts', "initial: 'waiting',", '']],
    shows: ['No initial state', 'ticker.ts:8'],
    tools: ['verify'],
  },
  {
    name: 'a message without a destination',
    edits: [['ticker.ts', 'context.peers', 'context.neighbors']],
    shows: ['cannot send "sync" in state waiting', 'dest is undefined'],
  },
  {
    name: 'an object passed to reply()',
    edits: [['counter.ts', 'reply()', 'reply({})']],
    shows: ['reply() takes a function', 'counter.ts:21'],
    tools: ['verify'],
  },
  {
    name: 'an action that returns assign()',
    edits: [['ticker.ts', "id: 'ticker',", "id: 'ticker', entry: () => assign({ round: 0 }),"]],
    shows: ['in machine "ticker" returns assign(…)'],
  },
  {
    name: 'a misspelled action',
    edits: [['counter.ts', "['count',", "['cuont',"]],
    shows: ['Action "cuont" is not implemented'],
    tools: ['test', 'verify'],
  },
  {
    name: 'a misspelled request handler',
    edits: [['counter.ts', 'add: {', 'ad: {']],
    shows: ['no transition for "add"'],
    tools: ['verify'],
  },
  {
    name: 'a callback actor',
    edits: [['counter.ts', 'actors: { ticker }', 'actors: { ticker: fromCallback(() => {}) }']],
    shows: ['"ticker"', '`after`'],
    tools: ['verify'],
  },
];

const variants: Mistake[] = [
  {
    name: 'a crash in a helper function',
    edits: [['counter.ts', 'event.body.counts', 'event.counts']],
    shows: ['TypeError', 'counter.ts:6'],
  },
  {
    name: 'a crash in the initial context of a child actor',
    edits: [['ticker.ts', 'input.peers', 'input.cluster.peers']],
    shows: ["(reading 'peers')", 'ticker.ts:10'],
  },
  {
    name: 'a message without a body',
    edits: [['ticker.ts', 'body:', 'payload:']],
    shows: ['body is undefined'],
  },
  {
    name: 'a bigint in a message',
    edits: [['ticker.ts', "'sync',", "'sync', round: 1n,"]],
    shows: ['cannot send "sync"', 'BigInt'],
  },
  {
    name: 'a misspelled emitted event',
    edits: [['ticker.ts', "'send'", "'sned'"]],
    shows: ['unknown event type "sned"'],
  },
  {
    name: 'a misspelled delay',
    edits: [['ticker.ts', 'after: { period', 'after: { periode']],
    shows: ['Delay "periode" is not implemented'],
    tools: ['simulate'],
  },
  {
    name: 'a one-way message that is declared as a request',
    edits: [['protocol.ts', 'sync: message', 'sync: request']],
    shows: ['declare it with message()'],
  },
];

const LOAD = '--time-limit 0.5 --quiet-time 0.5 --rate 30 --seed 1';
const commands = {
  test: `test --strict ${LOAD}`,
  simulate: `test --simulate --strict ${LOAD}`,
  explore: `explore --runs 1 --jobs 1 --shrink-time 0.1 ${LOAD}`,
  verify: 'verify --operations 1',
};

const cli = createCliRunner();
let projectCount = 0;

async function runTools({ edits, tools }: Mistake) {
  const project = `project-${projectCount++}`;
  writeCounterProject(join(cli.folder, project), edits);
  const outputs: Record<string, { passes: boolean; text: string }> = {};
  for (const [tool, command] of Object.entries(commands)) {
    if (tools && !tools.includes(tool)) continue;
    const args = `${command} -w g-counter --bin counter.ts --node-count 2`.split(' ');
    const { status, stdout, stderr } = await cli.run(args, project);
    outputs[tool] = { passes: status === 0, text: stdout + stderr };
  }
  if (tools) return outputs;
  const library = await cli.runShell('node --import maelstate/typescript library.ts', project);
  if (library.status !== 0) throw new Error(library.stderr);
  return { ...outputs, ...(JSON.parse(library.stdout) as typeof outputs) };
}

/** Matches the blame of anything but the mistake, including a library's stack frame. */
const MISLEADING = /protocol\.ts|library\.ts|setTimeout|internal error|\.[cm]?js:\d/i;

it.each(some([...causes, ...variants], causes.length))(
  'the tools point to $name',
  async (mistake) => {
    const outputs = Object.entries(await runTools(mistake));
    const wrong = outputs.filter(
      ([, { passes, text }]) =>
        passes ||
        MISLEADING.test(text) ||
        !mistake.shows.every((expected) => text.includes(expected)),
    );
    expect(wrong).toEqual([]);
  },
  180_000,
);
