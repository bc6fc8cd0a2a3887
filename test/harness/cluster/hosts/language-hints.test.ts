import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import {
  getFlushHint,
  getLoggingHint,
} from '../../../../src/harness/cluster/hosts/language-hints.ts';

const folder = mkdtempSync(join(tmpdir(), 'advice-'));
afterAll(() => rmSync(folder, { recursive: true }));

describe('getLoggingHint', () => {
  it.each([
    ['#!/usr/bin/env node', 'console.error, not console.log'],
    ['#!/usr/bin/env -S python3 -u', 'print(…, file=sys.stderr), not print(…)'],
    ['#!/usr/bin/python3.12', 'print(…, file=sys.stderr), not print(…)'],
    ['#!/usr/bin/ruby', 'warn or $stderr.puts, not puts'],
    ['#!/bin/sh', 'echo … >&2, not echo …'],
    ['#!/usr/bin/env bash', 'echo … >&2, not echo …'],
  ])('suggests the logging call for a script that starts with %s', (shebang, advice) => {
    const bin = join(folder, 'node');
    writeFileSync(bin, `${shebang}\nrest\n`);
    expect(getLoggingHint(bin)).toBe(`Write logs to stderr: use ${advice}.`);
  });

  it.each(['\u007fELF\0', '', '#!/opt/own/shepherd\n'])(
    'returns a generic hint for a file that starts with %j',
    (head) => {
      const bin = join(folder, 'node');
      writeFileSync(bin, head);
      expect(getLoggingHint(bin)).toBe('Write logs to stderr.');
    },
  );

  it('detects Python if the command names a module instead of a file', () => {
    expect(getFlushHint('/bin/python3', ['-m', 'app.main'])).toMatch(/flush=True/);
  });

  it('detects the language from the interpreter, even if the interpreter is a shell shim', () => {
    const script = join(folder, 'node.py');
    const shim = join(folder, 'python3');
    writeFileSync(script, 'print(1)');
    writeFileSync(shim, '#!/bin/sh\nexec true');
    expect(getLoggingHint(shim, ['-u', script])).toMatch(/file=sys\.stderr/);
    expect(getFlushHint(shim, [script])).toBe('To flush stdout, use print(…, flush=True).');
    expect(getLoggingHint(process.execPath, [script])).toMatch(/console\.error/);
    expect(getFlushHint(process.execPath, [script])).toBe('');
  });
});
