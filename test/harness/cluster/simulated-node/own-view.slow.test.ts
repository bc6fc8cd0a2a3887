// The number of leaders is known by construction, so each tool must report it or reject the view.
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { loadBuiltNode } from '../../../../src/bundler/load-node.ts';
import { DEFAULT_BOUNDS } from '../../../../src/harness/model-checker/bounds.ts';
import { verifyCluster } from '../../../../src/harness/model-checker/verify.ts';
import { runSimulation } from '../../../../src/harness/runner/simulate.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';
import { findWorkload } from '../../../../src/harness/workloads/find-workload.ts';
import { createCliRunner } from '../../../support/processes/cli-runner.ts';

/** Each way defines `lead` for a node's role, `show` for its summary, and `count` for the invariant. */
const accepted = {
  'plain data': `lead: () => 'leader', count: (roles) => roles.filter((role) => role === 'leader').length`,
  'constants and a helper': `lead: () => ROLES[1], count: (roles) => roles.filter(isLeader).length`,
  'a class in view.node': `lead: () => new Leader(), show: (role) => role instanceof Leader, count: countTrue`,
  'a symbol in view.node': `lead: () => LEADER, show: (role) => role === LEADER, count: countTrue`,
  'a variable in view.node': `lead: () => ++total, show: () => total > 0, count: countTrue`,
  'a local name that a variable also has': `lead: () => ++total > 0, count(roles) { const total = countTrue(roles); return { total }.total; }`,
  'a package with a cache': `lead: () => cached('leader'), count: (roles) => roles.filter((role) => role === cached('leader')).length`,
  'a built-in module': `lead: () => ['leader'], count: (roles) => roles.filter((role) => isDeepStrictEqual(role, ['leader'])).length`,
  'built-in collections': `lead: () => new Set([new Date(0)]), count: countTrue`,
  'an actor reference': `lead: () => createActor(createMachine({ context: { leads: true } })), count: (roles) => countTrue(roles.map((role) => role?.getSnapshot().context.leads))`,
};

const refusedSummaries = {
  'an instance of Leader': `lead: () => [new Leader()], count: (roles) => roles.filter((role) => role?.[0] instanceof Leader).length`,
  'Symbol(leader)': `lead: () => Object.freeze({ LEADER }), count: (roles) => roles.filter((role) => role?.LEADER === LEADER).length`,
  'a function': `lead: () => isLeader, count: (roles) => roles.filter((role) => role === isLeader).length`,
  'an object from "ROLES", which a check also uses': `lead: () => ROLES, count: (roles) => roles.filter((role) => role === ROLES).length`,
};

const refusedVariables = {
  total: `lead: () => ++total, count: () => total`,
  replaced: `lead: () => (replaced = [...replaced, 1]).length, count: () => countReplaced()`,
  ids: `lead: () => ids.add(Math.random()).size, count: () => ids.size`,
  nested: `lead: () => ++nested.get('a').list[0], count: () => nested.get('a').list[0]`,
  enclosed: `...((enclosed) => ({ lead: () => ++enclosed, count: () => enclosed }))(0)`,
  Registry: `lead: () => ++Registry.count, count: () => Registry.count`,
  tracker: `lead: () => tracker.add(), count: () => tracker.count()`,
  count: `lead: () => tracker.add(), count: tracker.count.bind(tracker)`,
  secret: `lead: () => secret.add(), count: () => secret.count()`,
  tagged: `lead: () => ++tagged[LEADER], count: () => tagged[LEADER]`,
  wrapped: `lead: () => ++wrapped, count: wrap(() => wrapped)`,
  unpacked: `lead: () => ([unpacked] = [2]).length, count: () => unpacked`,
  seen: `lead: () => true, count: (roles) => Math.max(seen.push(0) && 0, countTrue(roles))`,
  RANDOM: `lead: () => RANDOM, count: (roles) => roles.filter((role) => role === RANDOM).length`,
};

const ways = Object.entries({ ...accepted, ...refusedSummaries, ...refusedVariables });
const source = `
import { defineProtocol, Json, reply, request } from 'maelstate';
import { assign, createActor, createMachine, setup } from 'xstate';
import { isDeepStrictEqual } from 'node:util';
import { cached, wrap } from 'cached';

const ROLES = ['follower', 'leader'];
const LEADER = Symbol('leader');
const RANDOM = Math.random();
function isLeader(role) { return role === ROLES[1]; }
const countTrue = (roles) => roles.filter(Boolean).length;
class Leader {}
class Registry { static count = 0; }
let total = 0, wrapped = 0, unpacked = 0;
const tagged = { [LEADER]: 0 };
const enclosedElsewhere = () => { const enclosed = total; return [enclosed, enclosed]; };
enclosedElsewhere();
let replaced = [];
const countReplaced = () => replaced.length;
const ids = new Set();
const seen = [];
const nested = new Map([['a', { list: [0] }]]);
const tracker = new (class { n = 0; add() { return ++this.n; } count() { return this.n; } })();
const secret = new (class { #n = 0; add() { return ++this.#n; } count() { return this.#n; } })();

const { lead, show = (role) => role, count } = {
  ${ways.map(([name, code]) => `'${name}': { ${code} }`).join(',\n')}
}[process.env.WAY];
const leaders = process.env.LEADERS.split(',');

export default setup({ schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }) }).createMachine({
  context: ({ input }) => ({ id: input.nodeId, role: null }),
  after: { 500: { actions: assign(({ context }) => (leaders.includes(context.id) ? { role: lead() } : {})) } },
  on: { echo: { actions: reply(({ event }) => ({ echo: event.body.echo })) } },
});

export const view = {
  node: ({ context }) => ({ held: show(context.role) }),
  invariant: (nodes) => (count(nodes.map(({ held }) => held)) > 1 ? 'two leaders' : undefined),
};`;

const root = join(import.meta.dirname, '../../../..');
const BUNDLE_SCRIPT = `
  const { bundleNode } = await import(${JSON.stringify(join(root, 'src/bundler/rolldown/bundle-node.ts'))});
  process.stdout.write((await bundleNode(process.cwd() + '/node.mjs', 'node', process.argv[1])).code);`;

const cli = createCliRunner({ ...process.env, WAY: 'plain data', LEADERS: '' });
const files = {
  source: join(cli.folder, 'source.cjs'),
  minified: join(cli.folder, 'minified.cjs'),
  built: join(cli.folder, 'node'),
};

beforeAll(async () => {
  const packageFolder = join(cli.folder, 'node_modules/cached');
  mkdirSync(packageFolder, { recursive: true });
  writeFileSync(
    join(packageFolder, 'index.js'),
    'const cache = {}; export const cached = (key) => (cache[key] ??= key), wrap = (inner) => (value) => inner(value);',
  );
  writeFileSync(join(cli.folder, 'node.mjs'), source);
  // The bundler doesn't run within Jest.
  const args = [
    '--import',
    join(root, 'dist/typescript.js'),
    '--input-type=module',
    '-e',
    BUNDLE_SCRIPT,
  ];
  for (const [file, mode] of [
    [files.source, 'debug'],
    [files.minified, 'run'],
  ]) {
    const options = { cwd: cli.folder, maxBuffer: Infinity };
    writeFileSync(file, execFileSync(process.execPath, [...args, mode], options));
  }
  const { status, stderr } = await cli.run(['build', 'node.mjs']);
  if (status !== 0) throw new Error(stderr);
});

afterAll(() => {
  delete process.env['WAY'];
  delete process.env['LEADERS'];
});

function load(file: keyof typeof files, way: string, leaders: string) {
  Object.assign(process.env, { WAY: way, LEADERS: leaders });
  return loadBuiltNode(files[file]);
}

/** The trial runs have three nodes, so only the test itself sees n3 and n4 lead. */
async function findViolations(file: keyof typeof files, way: string, leaders = 'n3,n4') {
  const options = completeOptions({ workload: 'echo', nodeCount: 5, timeLimit: 1, seed: 1 });
  const { results } = await runSimulation({
    options,
    program: load(file, way, leaders).create({}),
  });
  return results.findings.map(({ name }) => name);
}

async function checkModel(way: string, leaders = 'n0,n1') {
  const bounds = { ...DEFAULT_BOUNDS, nodeCount: 2, operations: 1 };
  const program = load('source', way, leaders).create({});
  const { end, problem } = await verifyCluster(program, findWorkload('echo'), bounds);
  return problem ?? end;
}

describe('with a copy of the module for each node', () => {
  it.each(Object.keys(accepted))('the simulator judges a view that uses %s', async (way) => {
    expect(await findViolations('source', way, 'n3')).toEqual([]);
    expect(await findViolations('source', way)).toEqual(['two leaders']);
  });

  it.each(['constants and a helper', 'a class in view.node', 'a symbol in view.node'])(
    'the model checker judges a view that uses %s',
    async (way) => {
      expect(await checkModel(way, 'n1')).toBe('complete');
      expect(await checkModel(way)).toContain('two leaders');
    },
  );

  it.each(Object.keys(refusedSummaries))('both reject a summary with %s', async (way) => {
    await expect(findViolations('source', way)).rejects.toThrow(`view.node returned ${way}.`);
    await expect(checkModel(way)).rejects.toThrow(`view.node returned ${way}.`);
  });

  it.each(Object.keys(refusedVariables))('both reject an invariant that uses %s', async (way) => {
    const message = `view.invariant uses the module's variable "${way}"`;
    await expect(findViolations('source', way)).rejects.toThrow(message);
    await expect(checkModel(way)).rejects.toThrow(message);
  });

  it('the output of build has the same exemption for packages', async () => {
    expect(await findViolations('built', 'a package with a cache')).toEqual(['two leaders']);
  });

  it('the same rules hold for a minified file', async () => {
    for (const way of ['constants and a helper', 'a built-in module'])
      expect(await findViolations('minified', way)).toEqual(['two leaders']);
    for (const way of ['total', 'replaced', 'tracker'])
      await expect(findViolations('minified', way)).rejects.toThrow("uses the module's variable");
  });
});
