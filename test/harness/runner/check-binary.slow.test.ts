import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { createRealClock } from '../../../src/harness/cluster/time/clock.ts';
import { ProcessHost } from '../../../src/harness/cluster/hosts/process-host.ts';
import { checkBinary } from '../../../src/harness/runner/check-binary.ts';
import { completeOptions } from '../../../src/harness/runner/test-options.ts';
import { TestRun } from '../../../src/harness/runner/test-run.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { echoBin, faultyBin } from '../../support/processes/cli-runner.ts';
import { broadcastBin } from '../../support/processes/node-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'preflight-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Writes an executable file and returns its path. */
function writeExecutable(name: string, content: string | Buffer): string {
  const path = join(folder, name);
  writeFileSync(path, content);
  chmodSync(path, 0o755);
  return path;
}

describe('checkBinary', () => {
  it.each([broadcastBin, echoBin, faultyBin, process.execPath])('accepts %s', (bin) => {
    expect(() => checkBinary(bin)).not.toThrow();
  });

  it.each([
    ['a compiled program', Buffer.from('\x7fELF\x02\x01\x01\0\0\0')],
    ['an interpreter', '#!/bin/sh\n'],
    ['a space after #!', '#! /bin/sh\n'],
    ['options', '#!/bin/sh -eu\n'],
    ['no newline', '#!/bin/sh'],
    ['env', '#!/usr/bin/env node\n'],
    ['env -S', '#!/usr/bin/env -S node --no-warnings\n'],
    ['env with variables', '#!/usr/bin/env -S A=1 node\n'],
    ['a shebang in source.rs', '#!/usr/bin/env sh\n'],
    ['env with a path', `#!/usr/bin/env ${process.execPath}\n`],
  ])('accepts a file with %s', (name, content) => {
    expect(() => checkBinary(writeExecutable(name, content))).not.toThrow();
  });

  it.each([
    ['plain text', 'console.log(1)\n', /has no shebang line/, /#!\/usr\/bin\/env node/],
    ['one character', 'x', /has no shebang line/, /Add a first line/],
    ['bare shebang', '#!\n', /has no shebang line/, /Add a first line/],
    ['empty', '', /is empty/, /Check that the build succeeded/],
    ['BOM', '\ufeff#!/usr/bin/env node\n', /byte order mark/, /sed -i '1s/],
    [
      'Windows',
      '#!/usr/bin/env node\r\n',
      /Windows \(CRLF\) line endings/,
      /sed -i 's\/\\r\$\/\/'/,
    ],
    [
      'missing interpreter',
      '#!/no/such/thing -x\n',
      /interpreter \/no\/such\/thing, which does not exist/,
      /install/,
    ],
    [
      'missing env program',
      '#!/usr/bin/env no-such-program\n',
      /interpreter no-such-program.*PATH/,
      /install/,
    ],
    ['env alone', '#!/usr/bin/env\n', /has no interpreter name/, /Fix the shebang line/],
  ])(
    'reports the problem and the fix for an invalid script: %s',
    (name, content, problem, advice) => {
      const bin = writeExecutable(name, content);
      for (const part of [bin, problem, advice]) expect(() => checkBinary(bin)).toThrow(part);
    },
  );

  it('explains why a path cannot be executed', () => {
    const plain = join(folder, 'plain');
    writeFileSync(plain, '#!/bin/sh\n');
    writeFileSync(join(folder, 'main.go'), 'package main\n');
    mkdirSync(join(folder, 'a-folder'));
    symlinkSync('nowhere', join(folder, 'dangling'));
    symlinkSync('circular', join(folder, 'circular'));
    const check = (name: string) => () => checkBinary(join(folder, name));
    expect(check('plain')).toThrow(
      `${plain} is not executable\nMake it executable: chmod +x ${plain}`,
    );
    expect(check('main.go')).toThrow(`main.go is source code\nCompile it`);
    expect(check('missing')).toThrow(/missing does not exist/);
    expect(check('dangling')).toThrow(/dangling does not exist/);
    expect(check('circular')).toThrow(/circular does not exist/);
    expect(check('a-folder')).toThrow(/a-folder is not a file/);
  });
});

describe('a test run with one node process', () => {
  const options = completeOptions({ workload: 'echo', nodeCount: 1, timeLimit: 0.1 });
  const test = (bin: string) =>
    new Promise<{ problem: string; advice: string } | null>((resolve) => {
      const host = new ProcessHost({ bin, args: [] });
      const environment = { clock: createRealClock(), host, journals: [] };
      new TestRun(options, environment, ({ failure }) => {
        const why = failure?.evidence.flatMap((evidence) => evidence.why ?? []) ?? [];
        resolve(failure && { problem: failure.problem, advice: why.join('\n') });
      }).start();
    });
  const createPrintScript = (line: string) => `#!/bin/sh\nread -r _; echo '${line}'; sleep 9\n`;
  const createInitReplyScript = (fields: object, dest = 'c0') =>
    createPrintScript(
      JSON.stringify({ src: 'n0', dest, body: { type: 'init_ok', in_reply_to: 1, ...fields } }),
    );

  it.each([broadcastBin, echoBin, faultyBin])('succeeds for %s', async (bin) => {
    expect(await test(bin)).toBeNull();
  });

  it.concurrent.each([
    ['text', createPrintScript('hello'), /printed a line that is not JSON/, /echo … >&2/],
    [
      'a blank line',
      createPrintScript(''),
      /printed a blank line/,
      /stdout is reserved for messages/,
    ],
    ['an array', createPrintScript('[]'), /sent a malformed message: .*must be object/, /"body"/],
    [
      'a message to an unknown node',
      createInitReplyScript({ in_reply_to: undefined }, 'n1'),
      /sent a message to unknown dest "n1"/,
      /Set dest to one of the node_ids/,
    ],
    [
      'a message with an unknown src',
      createPrintScript('{"src":"n7","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'),
      /with unknown src "n7"/,
      /Set src to the node_id from the init message/,
    ],
  ])('fails with advice when the node prints %s', async (name, script, problem, advice) => {
    const failure = await test(writeExecutable(`says ${name}`, script));
    expect(failure?.problem).toMatch(problem);
    expect(failure?.advice).toMatch(advice);
  });

  it.concurrent.each([
    ['exit 0', /exited unexpectedly with code 0/, /instead of running to completion/],
    ['exit 3', /with code 3/, /wrote nothing to stderr/],
    ['echo out of cheese >&2; exit 1', /with code 1/, /stderr:\nout of cheese/],
    ['kill -9 $$', /on signal SIGKILL/, /killed by another process/],
    [`echo "{'src': 'n0'}"`, /is not JSON/, /Python dict\. Use print\(json.dumps/],
    ['printf hello; exit 0', /printed a line that is not JSON/, /stdout is reserved for messages/],
  ])('explains the failure when the node exits early: %s', async (script, problem, advice) => {
    const name = `ends ${script.replaceAll(/\W+/g, '-')}`;
    const failure = await test(writeExecutable(name, `#!/bin/sh\n${script}\n`));
    expect(failure?.problem).toMatch(problem);
    expect(failure?.advice).toMatch(advice);
  });

  it.concurrent.each([
    [
      'blank line before a log',
      String.raw`\n  \n12:34 [error] out of cheese\n`,
      '12:34 [error] out',
    ],
    ['blank line before an unterminated log line', String.raw`\nout of cheese`, 'out of cheese'],
  ])('quotes the log text when the node prints a %s', async (name, text, expected) => {
    const script = `#!/bin/sh\nread -r _; printf '${text}'; sleep 9\n`;
    const failure = await test(writeExecutable(name, script));
    expect(failure?.problem).toBe('Node n0 printed a blank line');
    expect(failure?.advice).toMatch(expected);
  });

  it('quotes a blank line on stdout instead of the valid message that follows it', async () => {
    const script = `#!/bin/sh\nread -r _; printf '\\n{"src":"n0","dest":"c0"}\\n'; sleep 9\n`;
    const failure = await test(writeExecutable('blank line before a message', script));
    expect(failure?.advice).toContain('stdout, line 1: (blank line)');
    expect(failure?.advice).not.toMatch(/"dest"|Unexpected end/);
  });

  it('reports the error in a stack trace that the node prints to stdout', async () => {
    const trace = String.raw`Traceback (most recent call last):\n  File "mine.py", line 3, in <module>\nKeyError: 7\n`;
    const script = `#!/bin/sh\nread -r _; printf '${trace}'; sleep 9\n`;
    const failure = await test(writeExecutable('prints a trace', script));
    expect(failure?.advice).toMatch(/\nKeyError: 7\n {2}File "mine.py", line 3, in <module>\n/);
  });

  it('reports that the node could not be started', async () => {
    const failure = await test(writeExecutable('directory as interpreter', `#!${folder}\n`));
    expect(failure?.problem).toMatch(/could not be started: .*EACCES/);
  });
});

describe('maelstate test with a program that is not a node', () => {
  const { run } = createCommandLine();

  it('reports an invalid run when the program prints malformed messages', async () => {
    const bin = writeExecutable('echo back', "#!/bin/sh\nexec sed -u 's/src/from/'\n");
    const { status, stdout } = await run(['test', '-w', 'echo', '--bin', bin]);
    expect(stdout).toMatch(/Node n\d .*\n\n.*stdout, line 1: .*init/);
    expect(stdout).toMatch(/\n\nAnalysis invalid! .*\n$/);
    expect(status).toBe(1);
  });
});
