import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { cliBin } from '../support/processes/cli-runner.ts';

const directory = mkdtempSync(join(tmpdir(), 'build-'));
afterAll(() => rmSync(directory, { recursive: true }));

const echo = join(import.meta.dirname, '../../machines/echo/echo.ts');
const init = { type: 'init', msg_id: 1, node_id: 'n0', node_ids: ['n0'] };
const initLine = `${JSON.stringify({ src: 'c1', dest: 'n0', body: init })}\n`;

const build = (file: string, ...args: string[]) =>
  spawnSync(cliBin, ['build', file, ...args], { cwd: directory, encoding: 'utf8' });

/** Source of a node that has no protocol, so it can't receive messages. */
const noProtocolSource = `import { defineNode } from 'maelstate';
import { createMachine } from 'xstate';
export default defineNode({ machine: createMachine({ id: 'mute' }) });`;

/** Source of a node whose machine factory throws if `size` is greater than 3. */
const sizeLimitedSource = `import { defineNode, defineProtocol, Type } from 'maelstate';
import { setup } from 'xstate';
const node = setup({ schemas: defineProtocol({}) });
export default defineNode({
  options: { size: Type.Number({ default: 1 }) },
  machine: ({ size }) => {
    if (size > 3) throw new RangeError('size is at most 3');
    return node.createMachine({ id: 'choosy' });
  },
});`;

describe('maelstate build', () => {
  it('says how to load a package that fails in strict mode', () => {
    mkdirSync(join(directory, 'node_modules/leaky'), { recursive: true });
    writeFileSync(join(directory, 'node_modules/leaky/index.js'), 'module.exports = leak = 1;');
    writeFileSync(join(directory, 'leaky.mjs'), `import 'leaky';\n${sizeLimitedSource}`);
    expect(build('leaky.mjs').stderr).toMatch(/package "leaky"[^]*strict mode.*createRequire/);
  });

  it('builds a single file that replaces a previous build and runs under any package type', () => {
    for (const _ of [1, 2]) {
      expect(build(echo)).toMatchObject({
        status: 0,
        stdout: expect.stringMatching(/^Built node echo as echo\./),
      });
    }
    for (const manifest of [undefined, '{"type": "module"}', '{"type": "commonjs"}']) {
      if (manifest) writeFileSync(join(directory, 'package.json'), manifest);
      const { stdout, stderr } = spawnSync('./echo', {
        cwd: directory,
        input: initLine,
        encoding: 'utf8',
      });
      expect([manifest, stderr]).toEqual([manifest, '']);
      expect(JSON.parse(stdout).body).toMatchObject({ type: 'init_ok', in_reply_to: 1 });
    }
  });

  it('rejects invalid input, preserves files that it did not build, and leaves no partial output', () => {
    writeFileSync(join(directory, 'precious'), 'do not lose me');
    const expectRejected = (file: string, name: string, reason: RegExp) =>
      expect(build(file, '-o', name)).toMatchObject({
        status: 254,
        stderr: expect.stringMatching(reason),
      });
    expectRejected(
      echo,
      'precious',
      /Cannot overwrite \S*precious, which was not built by maelstate/,
    );
    expect(readFileSync(join(directory, 'precious'), 'utf8')).toBe('do not lose me');
    writeFileSync(join(directory, 'five.ts'), 'export default 5;');
    expectRejected('five.ts', 'none', /The default export of \S*five\.ts is not a node/);
    expect(readdirSync(directory).filter((name) => name.startsWith('none'))).toEqual([]);
    writeFileSync(join(directory, 'mute.ts'), noProtocolSource);
    expectRejected(
      'mute.ts',
      'none',
      /mute\.ts threw an error while being set up:\n.*has no protocol/,
    );
    const script = join(directory, 'script');
    writeFileSync(script, '#!/bin/sh\n', { mode: 0o755 });
    expectRejected(
      script,
      'none',
      /Cannot build \S*script: it is not a module that exports a node/,
    );
  });

  it('builds a node that prints a short error, without the bundle source, when setup throws', () => {
    writeFileSync(join(directory, 'choosy.ts'), sizeLimitedSource);
    expect(build('choosy.ts').status).toBe(0);
    const run = spawnSync('./choosy', ['--size', '4'], { cwd: directory, encoding: 'utf8' });
    expect(run).toMatchObject({ status: 1, stderr: expect.stringMatching(/^RangeError: size is/) });
    expect(run.stderr.length).toBeLessThan(2000);
  });
});
