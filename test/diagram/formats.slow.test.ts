import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { type AnyStateMachine, createActor, createMachine, setup } from 'xstate';
import { readChart } from '../../src/node/statechart/chart.ts';
import { formatMachineCode, formatMachineJson } from '../../src/diagram/formats/json.ts';
import { toMermaid } from '../../src/diagram/formats/mermaid.ts';
import { createTempDirectory } from '../../src/bundler/temp-directory.ts';
import { createCommandLine } from '../support/processes/command-line.ts';
import { bundledMachines } from '../support/charts/own-machines.ts';

const names = [...bundledMachines.keys()];

/** A machine that uses every feature that the diagram formats support. */
const full = setup({
  actors: { clock: createMachine({}), helper: createMachine({}) },
  actions: { note: () => {}, ring: () => {} },
  guards: { isLate: () => true },
  delays: { patience: 10 },
}).createMachine({
  id: 'full',
  initial: 'outer',
  on: { reset: '.outer', quit: '.end' },
  states: {
    outer: {
      type: 'parallel',
      entry: 'note',
      states: {
        left: {
          initial: 'a',
          states: {
            a: { after: { patience: { target: 'b', guard: 'isLate', actions: 'ring' } } },
            b: { on: { again: { target: 'b', reenter: true }, leave: '#full.end' } },
          },
        },
        right: { invoke: { src: 'clock' } },
      },
    },
    end: { type: 'final' },
  },
});

describe('toMermaid', () => {
  it('renders states, hierarchy, regions, guards, actions, delays, and actors', () => {
    expect(toMermaid(readChart(full))).toBe(
      `stateDiagram-v2
  state "full" as s_ {
    state "spawn helper" as s__does
    [*] --> s_outer
    state "outer" as s_outer {
      state "entry / note" as s_outer_does
      state "left" as s_outer_left {
        [*] --> s_outer_left_a
        state "a" as s_outer_left_a
        state "b" as s_outer_left_b
        s_outer_left_a --> s_outer_left_b : after patience [isLate] / ring
        s_outer_left_b --> s_outer_left_b : again
      }
      --
      state "right" as s_outer_right
      s_outer_right : invoke clock
    }
    state "end" as s_end
    s_end --> [*]
    state "any child state" as s__any
    s__any --> s_outer : reset
    s__any --> s_end : quit
    s_outer --> s_end : b#58; leave
  }
`,
    );
  });

  it('lists transitions between regions or to an ancestor as text instead of arrows', () => {
    const machine = createMachine({
      id: 'm',
      type: 'parallel',
      on: { reset: { target: ['.a.x', '.b.y'] }, restart: { target: '#m', reenter: true } },
      states: {
        a: { initial: 'x', on: { again: { target: 'a', reenter: true } }, states: { x: {} } },
        b: { initial: 'y', states: { y: { on: { jump: '#m.a' } } } },
        last: { type: 'history' },
      },
    });
    const text = toMermaid(readChart(machine));
    const textLines = ['reset → x and y', 'restart → the machine', 'a: again → a', 'y: jump → a'];
    expect(text).toContain(`state "${textLines.join('<br>').replaceAll(':', '#58;')}" as s__does`);
    expect(text.match(/ --> /g)).toHaveLength(2); // the arrows to the initial states
    expect(text.match(/^ *--$/gm)).toHaveLength(1); // the separator between the regions
  });

  it('escapes characters that are special in Mermaid', () => {
    const machine = createMachine({
      id: 'm',
      initial: 'a',
      states: { a: { on: { 'x;"<#': 'a' } } },
    });
    expect(toMermaid(readChart(machine))).toContain('s_a --> s_a : x#59;#34;#60;#35;');
  });

  it.each(names)('produces balanced braces for %s', (name) => {
    const text = toMermaid(readChart(bundledMachines.get(name) as never));
    expect(text.match(/\{$/gm)?.length).toBe(text.match(/^ *\}$/gm)?.length);
  });
});

describe('machine JSON export', () => {
  it.each(names)('round-trips %s to the same chart', (name) => {
    const machine = bundledMachines.get(name) as AnyStateMachine;
    const json = formatMachineJson(machine);
    const { context: _context, ...config } = JSON.parse(json);
    expect(JSON.stringify(config)).not.toMatch(/null|"xstate\./);
    const { root, edges } = readChart(createMachine(JSON.parse(json)) as never);
    const chart = readChart(machine);
    expect({ root: { ...root, spawns: chart.root.spawns }, edges }).toEqual(chart);
  });

  it('is wrapped in a createMachine call in the stately format', () => {
    const load = new Function('createMachine', `return ${formatMachineCode(full)}`);
    const machine = load(createMachine);
    expect(formatMachineJson(machine)).toBe(formatMachineJson(full));
    expect(
      createActor(machine)
        .getSnapshot()
        .matches({ outer: { left: 'a' } }),
    ).toBe(true);
  });

  it('writes non-JSON values as strings or arrays, wherever they are', () => {
    const shared = [1];
    const context: Record<string, unknown> = {
      count: 1n,
      ids: new Set([2n]),
      a: shared,
      b: shared,
    };
    context.self = context;
    const expected = { count: '1n', ids: ['2n'], a: [1], b: [1], self: '[Circular]' };
    const machine = createMachine({ id: 'm', context, meta: { limit: 3n } });
    expect(JSON.parse(formatMachineJson(machine))).toEqual({
      id: 'm',
      context: expected,
      meta: { limit: '3n' },
    });
  });
});

const BRIEF_LEADER = `stateDiagram-v2
  state "leader" as s_leader {
    [*] --> s_leader_leading
    state "leading" as s_leader_leading
    s_leader_leading --> s_leader_leading : after quorumCheck [hasActiveQuorum]
  }
`;

describe('maelstate diagram', () => {
  const { run } = createCommandLine();
  const bin = (name: string) => join(import.meta.dirname, '../../bin', name);

  it.each([
    // Selects a child machine by its ID.
    ['lin-kv --machine replicator --format json', 0, /^\{\n {2}"id": "replicator"/],
    [
      'lin-kv --machine chain',
      254,
      /Unknown machine "chain"\. Available machines: lin-kv, replicator/,
    ],
    [
      'lin-kv --state asleep',
      254,
      /State "asleep" not found in lin-kv\. Available states: .*leader\.leading/,
    ],
    [
      'lin-kv --brief --format json',
      254,
      /json exports the whole machine and cannot be combined with --state/,
    ],
    ['echo --format stately', 0, /^createMachine\(\{\n {2}"id": "echo"/],
    ['simple-gossip --format stately', 0, /"context": \{\s+"messages": \[\],\s+"topology": /],
    ['echo --format svg', 0, /^<svg /],
    ['echo --format mermaid', 0, /^stateDiagram-v2\n/],
  ])('diagram %s exits with code %i', async (args, expected, text) => {
    const { status, stdout, stderr } = await run(`diagram ${bin(args)}`);
    expect(stdout + stderr).toMatch(text);
    expect(status).toBe(expected);
  });

  // The bundler doesn't work in Jest's VM context, so these tests run child processes.
  it.each([
    ['export const door = toggle;', 0, /^stateDiagram-v2\n.*"toggle"/],
    [
      "export const house = createMachine({ id: 'b', invoke: { src: toggle } });",
      0,
      /^state.*\n.*"b"/,
    ],
    ["export const other = createMachine({ id: 'b' });", 1, /with --machine: b, toggle, other/],
  ])(
    'renders a named export, or requires --machine if the choice is ambiguous: %s',
    async (extraSource, expected, text) => {
      const file = join(createTempDirectory(), 'machines.mts');
      const source = [
        "import { createMachine } from 'xstate';",
        "export const toggle = createMachine({ id: 'toggle' });",
        extraSource,
      ];
      writeFileSync(file, source.join('\n'));
      const { status, stdout, stderr } = spawnSync(
        bin('maelstate'),
        ['diagram', file, '--format', 'mermaid'],
        { encoding: 'utf8' },
      );
      expect(stdout + stderr).toMatch(text);
      expect(Math.sign(status ?? -1)).toBe(expected);
    },
  );

  it('exits even if the module leaves a timer running', async () => {
    const file = join(createTempDirectory(), 'busy.mts');
    const machine =
      "import { createMachine } from 'xstate'; export default createMachine({ id: 'busy' });";
    writeFileSync(file, `${machine}\nsetInterval(() => {}, 1000);`);
    const runDiagram = (...extraArgs: string[]) =>
      spawnSync(bin('maelstate'), ['diagram', file, '--format', 'json', ...extraArgs], {
        encoding: 'utf8',
        timeout: 20_000,
      });
    expect(runDiagram()).toMatchObject({ status: 0, stdout: expect.stringContaining('"busy"') });
    expect(runDiagram('--machine', 'idle').status).toBe(254);
  });

  it('prints one state without actions when given --state and --brief', async () => {
    const command = `diagram ${bin('lin-kv')} --state leader --brief --format mermaid`;
    expect(await run(command)).toMatchObject({ status: 0, stdout: BRIEF_LEADER });
  });
});
