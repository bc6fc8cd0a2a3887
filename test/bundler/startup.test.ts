import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { Format } from 'typebox/format';
import flags from '../../machines/flags/flags.ts';
import { getOriginalMachine } from '../../src/node/interpreter/fast.ts';
import { findMachineMistakes } from '../../src/node/statechart/machine-warnings.ts';
import { cliBin } from '../support/processes/cli-runner.ts';

const directory = mkdtempSync(join(tmpdir(), 'startup-'));
afterAll(() => rmSync(directory, { recursive: true }));

const SOURCE = `import { defineNode, defineProtocol, reply, request, Type } from 'maelstate';
import { Format } from 'typebox/format';
import { setup } from 'xstate';
Format.Set('even', (text) => text.length % 2 === 0);
const schemas = defineProtocol({
  host: request({ text: Type.String({ format: 'idn-hostname' }) }),
  mail: request({ text: Type.String({ format: 'idn-email' }) }),
});
const accept = { actions: reply(() => ({})) };
export default defineNode({
  options: { label: Type.String({ format: 'even', default: '' }) },
  machine: setup({ schemas }).createMachine({ on: { host: accept, mail: accept } }),
});`;

beforeAll(() => {
  writeFileSync(join(directory, 'formats.mjs'), SOURCE);
  const { stderr } = spawnSync(cliBin, ['build', 'formats.mjs', '-o', 'node'], { cwd: directory });
  if (stderr.length > 0) throw new Error(String(stderr));
});

function run(args: string[], bodies: object[] = []) {
  const input = [{ type: 'init', node_id: 'n0', node_ids: ['n0'] }, ...bodies]
    .map((body, msg_id) => JSON.stringify({ src: 'c1', dest: 'n0', body: { ...body, msg_id } }))
    .join('\n');
  return spawnSync('./node', args, { cwd: directory, input, encoding: 'utf8' });
}

it('a built node validates Unicode formats as TypeBox does without bundling', () => {
  const labels = ['é', '\u0301a', 'α͵β', 'a͵b', 'א׳', 'a׳', 'ァ・', 'a・', 'ب1', 'بa', '☃', '१'];
  const hosts = labels.map((label) => `${label}.example`);
  const cases = [
    ...hosts.map((text) => ({ type: 'host', text, isValid: Format.IsIdnHostname(text) })),
    ...hosts
      .map((host) => `A@${host}`)
      .map((text) => ({ type: 'mail', text, isValid: Format.IsIdnEmail(text) })),
  ];
  const [, ...replies] = run([], cases).stdout.trim().split('\n');
  const expected = cases.map(({ isValid }) => isValid);
  expect(replies.map((line) => JSON.parse(line).body.type !== 'error')).toEqual(expected);
  expect(new Set(expected).size).toBe(2);
});

it("a built node's deferred option parser knows the formats that its module registers", () => {
  expect(['ab', 'abc'].map((label) => run(['--label', label]).status)).toEqual([0, 1]);
});

it('a built node, which gives node:stream to ndjson, reads on after bad lines and long bursts', () => {
  const line = (body: object) => `${JSON.stringify({ src: 'c1', dest: 'n0', body })}\n`;
  const init = line({ type: 'init', msg_id: 1, node_id: 'n0', node_ids: ['n0'] });
  const burst = line({ type: 'host', msg_id: 2, text: 'a' }).repeat(2000);
  const input = `${init}nonsense\n${burst}null\n{"a":\n${burst}`;
  const { stdout, stderr } = spawnSync('./node', { cwd: directory, input, encoding: 'utf8' });
  expect(stdout.match(/host_ok/g)?.length).toBe(4000);
  expect(stderr.match(/Ignoring a line/g)?.length).toBe(3);
});

it('the gossip machine, which a starting node does not check, has no mistakes', () => {
  const { machine } = flags.create({ staleness: 600 });
  expect(Object.values(findMachineMistakes(getOriginalMachine(machine)!)).flat()).toEqual([]);
});
