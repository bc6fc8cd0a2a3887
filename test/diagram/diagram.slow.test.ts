import { readFileSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { reply, rpc } from 'maelstate';
import { type AnyStateMachine, createMachine, setup } from 'xstate';
import { readChart } from '../../src/node/statechart/chart.ts';
import { omitChartActions, filterChartStates } from '../../src/diagram/excerpt.ts';
import { layOutChart } from '../../src/diagram/layout.ts';
import { layOutForPages } from '../../src/diagram/page-chart.ts';
import { toSlide } from '../../src/diagram/formats/slide.ts';
import { toSvg } from '../../src/diagram/formats/svg.ts';
import { bundledMachines, diagramPaths } from '../support/charts/own-machines.ts';

const names = [...bundledMachines.keys()];
const readChartByName = (name: string) => readChart(bundledMachines.get(name) as AnyStateMachine);

/** A machine with parallel regions, history states, and transitions with two targets. */
const heater = createMachine({
  id: 'heater',
  initial: 'off',
  states: {
    off: { on: { power: 'on.last', boost: { target: ['on.heat.high', 'on.fan.fast'] } } },
    on: {
      type: 'parallel',
      on: { reset: { target: ['.heat.low', '.fan.slow'] } },
      states: {
        heat: {
          initial: 'low',
          on: { again: { target: 'heat', reenter: true } },
          states: { low: {}, high: {}, recent: { type: 'history', target: 'high' } },
        },
        fan: { initial: 'slow', states: { slow: {}, fast: {} } },
        last: { type: 'history', history: 'deep' },
      },
    },
  },
});

/** A machine with a cycle and a delayed transition. */
const order = createMachine({
  id: 'order',
  initial: 'cart',
  states: {
    cart: { on: { checkout: 'paying' }, after: { 1_800_000: 'abandoned' } },
    paying: { on: { paid: 'paid', refused: 'cart' } },
    paid: { type: 'final' },
    abandoned: {},
  },
});

describe('statechart diagram', () => {
  it('lays out states from left to right, starting with the initial state', async () => {
    const { states } = await layOutChart(readChart(order));
    const getX = (path: string) => states.find(({ state }) => state.path === path)?.x ?? NaN;
    expect(getX('cart')).toBeLessThan(getX('paying'));
    expect(getX('paying')).toBeLessThan(getX('paid'));
  });

  it("leaves no extra space below a state's contents", async () => {
    const { states, edges } = await layOutChart(readChartByName('broadcast'));
    const [root, ...inner] = states.map(({ y, height }) => y + height);
    const labels = edges.map(({ label }) => label.y + label.height);
    expect((root as number) - Math.max(...inner, ...labels)).toBeLessThanOrEqual(20);
  });

  it('formats delays in readable units', async () => {
    expect(await toSvg(readChart(order))).toContain('>after 30 min</text>');
  });

  it('outlines a large machine with its top-level states and one edge per pair of states', async () => {
    const { outline } = await layOutForPages(readChartByName('link'));
    expect(outline?.states.map(({ state }) => state.path)).toEqual([
      '',
      'asking',
      'lost',
      'synced',
    ]);
    const endpoints = outline?.edges.map(({ edge }) => `${edge.source} ${edge.target}`);
    expect(new Set(endpoints).size).toBe(endpoints?.length);
    expect(await layOutForPages(readChart(order))).not.toHaveProperty('outline');
  });

  it('outlines a parallel machine with the states of its regions', async () => {
    const { outline } = await layOutForPages(readChartByName('broadcast'));
    expect(outline?.states.map(({ state }) => state.path)).toEqual(
      expect.arrayContaining(['rounds.following', 'rounds.relaying', 'sync.caughtUp']),
    );
  });

  it('exists as an SVG file for every bundled machine and for no other machine', () => {
    expect([...diagramPaths.keys()].toSorted()).toEqual([...names, 'roles'].toSorted());
  });

  it.each(names)('the committed SVG of %s matches the current machine', async (name) => {
    // To update: npm run build && npx maelstate diagram machines/NODE/NODE.ts --machine NAME > FILE
    expect(readFileSync(diagramPaths.get(name) as string, 'utf8')).toBe(
      await toSvg(readChartByName(name)),
    );
  });

  it('the committed roles.svg matches the current lin-kv machine without actions', async () => {
    // To update: npm run build && npx maelstate diagram machines/lin-kv/lin-kv.ts --brief > FILE
    const roles = omitChartActions(readChartByName('lin-kv'));
    expect(readFileSync(diagramPaths.get('roles') as string, 'utf8')).toBe(await toSlide(roles));
  });

  it('has text large enough for a slide without actions, and larger text with fewer states', async () => {
    const [fullFontSize, filteredFontSize] = await Promise.all(
      [
        readChartByName('lin-kv'),
        filterChartStates(readChartByName('lin-kv'), ['follower', 'candidate', 'leader']),
      ].map(async (chart) => {
        const [, width = '', height = ''] = /viewBox="0 0 (\d+) (\d+)"/.exec(
          await toSlide(omitChartActions(chart)),
        ) as string[];
        // The font size in points when the diagram is scaled to fit a 4:3 slide (720 by 540
        // points).
        return 12 * Math.min(720 / Number(width), 540 / Number(height));
      }),
    );
    expect(fullFontSize).toBeGreaterThan(7);
    expect(filteredFontSize).toBeGreaterThan(13);
  });

  it('matches the state diagram in the Raft paper when filtered to the three roles', () => {
    const { root, edges } = filterChartStates(readChartByName('lin-kv'), [
      'follower',
      'candidate',
      'leader',
    ]);
    expect(root.children.map(({ path }) => path)).toEqual(['follower', 'candidate', 'leader']);
    expect(root.initial).toBe('follower');
    const endpoints = edges.flatMap(({ source, target }) =>
      source === '' || source.startsWith('leader.') ? [] : `${source} ${target}`,
    );
    expect([...new Set(endpoints)].toSorted()).toEqual([
      'candidate follower',
      'candidate leader',
      'follower candidate',
      'leader follower',
    ]);
  });

  it('distinguishes parallel regions, history states, and transitions with two targets', async () => {
    const svg = await toSvg(readChart(heater as never));
    const findStatesContaining = (text: string) =>
      [...svg.matchAll(/data-state="([^"]*)">(.*)<\/g>/g)].flatMap(([, path, markup]) =>
        markup?.includes(text) ? path : [],
      );
    expect(findStatesContaining('stroke-dasharray')).toEqual(['on.heat', 'on.fan']);
    expect(findStatesContaining('>history<')).toEqual(['on.heat.recent']);
    expect(findStatesContaining('>deep history<')).toEqual(['on.last']);
    expect(svg).toContain('data-source="on.heat.recent" data-target="on.heat.high"');
    expect(svg.match(/>boost</g)).toHaveLength(1);
    const edgePaths = [...svg.matchAll(/data-trigger="boost"><path d="([^"]+)"/g)].map(
      ([, pathData]) => pathData,
    );
    expect(edgePaths).toHaveLength(2);
    // Both edges start at the same point.
    expect(edgePaths[0]?.split(' L ')[0]).toBe(edgePaths[1]?.split(' L ')[0]);
  });

  it('labels every state, event, guard, action, delay, and invoked actor', async () => {
    const machine = setup({
      actors: { rpc },
      actions: { sendGossip: () => {} },
      guards: { hasNews: () => true },
      delays: { gossipInterval: 100 },
    }).createMachine({
      id: 'node',
      on: { topology: { guard: () => true, actions: reply() as never } },
      initial: 'quiet',
      states: {
        quiet: { always: { guard: 'hasNews', target: 'telling' } },
        telling: {
          invoke: { src: 'rpc', input: {} as never },
          after: { gossipInterval: { target: 'quiet', actions: 'sendGossip' } },
        },
      },
    });
    const svg = await toSvg(readChart(machine as never));
    const texts = [...svg.matchAll(/<text[^>]*>([^<]*)<\/text>/g)].map(([, text]) => text);
    expect(texts.toSorted()).toEqual(
      [
        'node',
        'topology [guard] / reply',
        'quiet',
        'telling',
        'invoke rpc',
        'always [hasNews]',
        'after gossipInterval',
        '/ sendGossip',
      ].toSorted(),
    );
  });
});
