import { execSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { toRunnableCommand } from '../../../src/web/report/runnable-command.ts';

it('a command without omitted directories is copied as it is', () => {
  expect(toRunnableCommand('npx maelstate test', 'command', '…/run.json')).toBe(
    'npx maelstate test',
  );
});

it('a command with omitted directories runs the full command from run.json', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'command-'));
  try {
    mkdirSync(join(cwd, "ada's store"));
    const saved = { next: { command: "/bin/echo 'a  b'" } };
    writeFileSync(join(cwd, "ada's store/run.json"), JSON.stringify(saved));
    const command = toRunnableCommand("…/echo 'a  b'", 'next.command', "ada's store/run.json");
    expect(execSync(command!, { cwd, encoding: 'utf8' })).toBe('a  b\n');
  } finally {
    rmSync(cwd, { recursive: true });
  }
});

it('no command is offered if the directory of run.json is omitted too', () => {
  expect(toRunnableCommand('…/maelstate test', 'command', '…/run.json')).toBeUndefined();
});
