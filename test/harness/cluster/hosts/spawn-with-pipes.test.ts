import { readdirSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { spawnWithPipes } from '../../../../src/harness/cluster/hosts/spawn-with-pipes.ts';
import { describeOnLinux } from '../../../support/platform.ts';

/** Runs a program with one line of input, and returns its stdout and stderr. */
function run(bin: string, ...args: string[]): Promise<string[]> {
  return new Promise((resolve) => {
    const texts = ['', ''];
    const { child, stdin, stdout, stderr } = spawnWithPipes(bin, args, {}, () => resolve(texts));
    child.on('error', () => {});
    stdout?.on('data', (chunk) => (texts[0] += chunk));
    stderr?.on('data', (chunk) => (texts[1] += chunk));
    stdin?.on('error', () => {}).write('hello\n');
  });
}

describe('spawnWithPipes', () => {
  describeOnLinux('on Linux', () => {
    it('lets a process open its standard streams by name', async () => {
      const script = 'read -r a </dev/stdin; echo "$a" >/dev/stdout; echo log >/dev/stderr';
      expect(await run('/bin/sh', '-c', script)).toEqual(['hello\n', 'log\n']);
    });
  });

  it('waits for output that is written after the process exits', async () => {
    expect(await run('/bin/sh', '-c', '(sleep 0.05; echo late >&2) &')).toEqual(['', 'late\n']);
  });

  it('closes its file descriptors after an exit, a kill, or a failed start', async () => {
    const before = readdirSync('/dev/fd').length;
    await run('/bin/sh', '-c', 'exit 1');
    await run('/bin/sh', '-c', 'kill -9 $$');
    await run('/no/such/program');
    await expect(run('/bin/sh', '\0')).rejects.toThrow('null bytes');
    expect(readdirSync('/dev/fd').length).toBeLessThanOrEqual(before);
  });
});
