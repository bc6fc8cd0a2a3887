// Real processes are the oracle: wherever a node keeps its state, the simulator must agree with them.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from '@jest/globals';
import { createCliRunner, cliBin } from '../../../support/processes/cli-runner.ts';
import { isThorough, some } from '../../../support/runs.ts';

const cli = createCliRunner();

const source = `
import { defineProtocol, Json, message, reply, request } from 'maelstate';
import { emit, setup } from 'xstate';
import packaged from 'state-holder';

const create = () => ({ counts: {} });
const variable = create();
const enclosed = ((state) => () => state)(create());
class Holder { static state = create(); }
const getState = {
  context: (context) => context.state,
  'module variable': () => variable,
  closure: enclosed,
  'static field': () => Holder.state,
  package: () => packaged,
}[process.env.PLACE ?? 'context'];
const isBuggy = process.env.IS_BUGGY === 'true';

const getCounts = ({ context }) => getState(context).counts;
const increase = (args, delta) => (getCounts(args)[args.context.nodeId] = (getCounts(args)[args.context.nodeId] ?? 0) + delta);
const gossip = emit((args) => ({ type: 'send', dest: args.context.nodeIds, body: { type: 'gossip', counts: getCounts(args) } }));

export default setup({
  schemas: defineProtocol({
    add: request({ delta: Json }),
    read: request({}, { value: Json }),
    generate: request({}, { id: Json }),
    gossip: message({ counts: Json }),
  }),
}).createMachine({
  context: ({ input }) => ({ ...input, state: create() }),
  initial: 'waiting',
  // The buggy counter never repeats lost gossip.
  states: { waiting: { after: { 100: { target: 'waiting', reenter: true, actions: isBuggy ? [] : gossip } } } },
  on: {
    add: { actions: [reply((args) => void increase(args, args.event.body.delta)), gossip] },
    read: { actions: reply((args) => ({ value: Object.values(getCounts(args)).reduce((a, b) => a + b, 0) })) },
    // The buggy generator repeats its IDs after a restart.
    generate: { actions: reply((args) => ({ id: [args.context.nodeId, isBuggy || args.context.incarnation, increase(args, 1)] })) },
    gossip: {
      actions: (args) => {
        for (const [id, count] of Object.entries(args.event.body.counts)) getCounts(args)[id] = Math.max(count, getCounts(args)[id] ?? 0);
      },
    },
  },
});`;

const cuts = { n0: ['n1'], n1: ['n0'] };
const faults = [
  {
    workload: 'g-counter',
    seconds: 1,
    fault: { kind: 'partition', from: 0, to: 2, shape: 'one', cuts },
  },
  // A client of the killed node waits 5 s for its reply.
  { workload: 'unique-ids', seconds: 8, fault: { kind: 'kill', from: 1, to: 1.1, nodes: ['n0'] } },
];

beforeAll(async () => {
  const packageFolder = join(cli.folder, 'node_modules/state-holder');
  mkdirSync(packageFolder, { recursive: true });
  writeFileSync(join(packageFolder, 'index.js'), 'module.exports = { counts: {} };');
  writeFileSync(join(cli.folder, 'counter.ts'), source);
  for (const { fault } of faults)
    writeFileSync(join(cli.folder, `${fault.kind}.json`), JSON.stringify([fault]));
  const { status, stderr } = await cli.run(['build', 'counter.ts']);
  if (status !== 0) throw new Error(stderr);
});

const places = ['module variable', 'package', 'context', 'closure', 'static field'];

describe.each(some(places, 2))('with state in a %s', (place) => {
  const commands = ['test --simulate', 'explore --runs 3 --jobs 1 --shrink-time 0.1'];
  // Real processes share nothing, so one place is enough to confirm the expected verdicts.
  if (isThorough || place === places[0]) commands.push('test');

  describe.each(faults)('and a $fault.kind', ({ workload, seconds, fault }) => {
    async function getVerdicts(isBuggy: boolean) {
      const verdicts = [];
      for (const command of commands) {
        const { stdout, stderr } = await cli.runShell(
          `PLACE='${place}' IS_BUGGY=${isBuggy} '${cliBin}' ${command} -w ${workload} --bin ../counter --schedule ../${fault.kind}.json ` +
            `--node-count 2 --time-limit ${seconds} --rate 30 --seed 1 ${workload === 'g-counter' ? '--quiet-time 2' : ''}`,
          `${place} ${workload} ${isBuggy}`,
        );
        verdicts.push(/^(IN)?VALID/m.exec(stdout)?.[0] ?? stdout + stderr);
      }
      return verdicts;
    }

    it('every command accepts the correct node and rejects the buggy one', async () => {
      expect(await Promise.all([false, true].map(getVerdicts))).toEqual([
        commands.map(() => 'VALID'),
        commands.map(() => 'INVALID'),
      ]);
    });
  });
});
