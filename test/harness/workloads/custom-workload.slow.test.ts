import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { play, simulate, verify } from 'maelstate/testing';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import lockNode from './custom/lock-node.ts';
import lockWorkload from './custom/lock.ts';
import { some } from '../../support/runs.ts';
import { buildOnce } from '../../support/nodes/build-once.ts';

const { folder, run } = createCliRunner();
const customDirectory = join(import.meta.dirname, 'custom');
const workload = join(customDirectory, 'lock.ts');
const load = ['--rate', '50', '--time-limit', '2', '--seed', '1'];
const subject = [
  '-w',
  workload,
  '--bin',
  buildOnce(join(customDirectory, 'lock-node.ts')),
  ...load,
];

describe('a custom workload module', () => {
  it('can be run, saved, and checked again', async () => {
    const { status, stdout } = await run(['test', ...subject, '--simulate'], 'sound');
    expect(stdout).toMatch(/objects {2}1 checked\n[^]*results {2}store\/lock\//);
    expect(status).toBe(0);
    const saved = 'store/latest/history.ndjson';
    const check = await run(['check', '-w', workload, saved, '--json'], 'sound');
    expect(JSON.parse(check.stdout).workload).toMatchObject({ 'valid?': true, failures: [] });
  });

  it('can be explored in worker threads, with failures shrunk', async () => {
    const exploreArgs = ['explore', ...subject, '--runs', '2', '--jobs', '2', '--', '--shared'];
    const { status, stdout } = await run(exploreArgs, 'explored');
    expect(stdout).toMatch(/runs {2}2, .* 0 valid, 2 invalid/);
    expect(stdout).toMatch(/shrunk {2}to 0 faults and 2 operations/);
    expect(status).toBe(1);
  });

  it('works with simulate()', async () => {
    const test = { node: lockNode, workload: lockWorkload, rate: 50 };
    expect((await simulate(test)).valid).toBe(true);
    expect((await simulate({ ...test, options: { shared: true } })).valid).toBe(false);
  });

  it('works with verify() and play()', async () => {
    const test = { node: lockNode, workload: lockWorkload, options: { shared: true } };
    const bounds = { nodeCount: 2, operations: ['acquire', 'acquire'] };
    const { counterexample: choices = '' } = await verify({ ...test, ...bounds });
    expect(play({ ...test, choices })).not.toEqual([]);
    expect(play({ ...test, choices, options: { shared: false } })).toEqual([]);
  });

  it('must be imported instead of passed by path in the testing API', () => {
    const testWithPath = { node: lockNode, workload: './custom/lock.ts', choices: 'start 2' };
    expect(() => play(testWithPath)).toThrow(
      'Cannot use the path "./custom/lock.ts" as a workload here. Import the module',
    );
  });

  it('fails when it sends a request type that has no reply schema', async () => {
    function* perform() {
      yield { type: 'steal' };
    }
    const thief = { ...lockWorkload, name: 'thief', createSession: () => ({ perform }) };
    const stolen = simulate({ node: lockNode, workload: thief as never });
    await expect(stolen).rejects.toThrow(
      /workload "thief": it sends "steal" requests but has no schema for their replies/,
    );
  });
});

const validDefinition = { name: 'x', replies: { a: {} }, operations: { a: {} } };

describe('an invalid workload module', () => {
  it.concurrent.each(
    some(
      [
        ['does not exist', undefined, /File not found: .*mine\.ts/],
        ['is empty', '', /does not export a valid workload: .*defineWorkload/],
        [
          'has no default export',
          'export const x = 1;',
          /does not export a valid workload: .*defineWorkload/,
        ],
        [
          'throws',
          'throw new Error("out of cheese"); export default {};',
          /out of cheese[^]*mine\.ts:1/,
        ],
        ['cannot be parsed', 'export default { name: "x', /Failed to bundle .*:\n[^]*mine\.ts:1/],
        ['imports a missing module', 'import x from "gone"; export default x;', /resolve 'gone'/],
        [
          'has an invalid name',
          `export default ${JSON.stringify({ ...validDefinition, name: '../x' })};`,
          /name must start with a lowercase letter .*, found "\.\.\/x"/,
        ],
        [
          'is missing a required function',
          `export default ${JSON.stringify(validDefinition)};`,
          /createSession must be a function, found undefined/,
        ],
        [
          'defines no replies',
          'export default { name: "x" };',
          /replies must be an object with at least one property, found/,
        ],
      ],
      1,
    ),
  )('is rejected with an explanation when it %s', async (name, text, message) => {
    const directory = name.replaceAll(' ', '-');
    mkdirSync(join(folder, directory));
    writeFileSync(join(folder, directory, 'history.ndjson'), '');
    if (text !== undefined) writeFileSync(join(folder, directory, 'mine.ts'), text);
    const { status, stderr } = await run(['check', '-w', './mine.ts', 'history.ndjson'], directory);
    expect(stderr).toMatch(message);
    expect(stderr).not.toMatch(/internal error/);
    expect(status).toBe(254);
  });
});
