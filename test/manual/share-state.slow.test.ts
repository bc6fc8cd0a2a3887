import { execFileSync, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, test } from '@jest/globals';
import { getFileName, isPrinted, parseCodeBlocks, readPage } from '../support/markdown.ts';
import { describeOnNats } from '../support/nats/nats-server.ts';
import { isThorough } from '../support/runs.ts';
import { waitUntil } from '../support/wait-until.ts';

const root = join(import.meta.dirname, '../..');
const page = readPage('docs/tutorials/share-state.md');

/** At full size, one block of commands installs and builds the clone. */
const COMMAND_TIMEOUT_MS = isThorough ? 600_000 : 200_000;

/** The tutorial's ports are 3001 to 3008, those plus 1000, and 4333. */
const PORTS = [1, 2, 3, 4, 5, 6, 7, 8]
  .flatMap((index) => [3000 + index, 4000 + index])
  .concat(4333);

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, '127.0.0.1');
  const isListening = await once(server, 'listening').then(Boolean, () => false);
  if (isListening) await once(server.close(), 'close');
  return isListening;
}

/** Returns the page with free ports. They are below the range that other tests get from the system. */
async function movePorts(text: string): Promise<string> {
  const offset = randomInt(10_000, 25_000);
  const areFree = await Promise.all(PORTS.map((port) => isFree(port + offset)));
  if (areFree.includes(false)) return movePorts(text);
  return text.replaceAll(/\b(300\d|4333)\b/g, (port) => String(Number(port) + offset));
}

/** One shell that keeps its directory, functions, and jobs between commands, like a terminal. */
function openShell(cwd: string) {
  const env = { ...process.env, npm_config_prefer_offline: 'true', npm_config_audit: 'false' };
  const shell = spawn('bash', [], { cwd, env, detached: true });
  const output = { stdout: '', stderr: '' };
  shell.stdout.on('data', (chunk) => (output.stdout += chunk));
  shell.stderr.on('data', (chunk) => (output.stderr += chunk));
  return {
    output,
    /** Returns the exit status of the last command, and the stdout of all commands. */
    async run(commands: string) {
      output.stdout = '';
      shell.stdin.write(`{\n${commands}\n} < /dev/null; printf '\\nstatus %s\\n' $?\n`);
      const hasEnded = () => /\nstatus (\d+)\n$/.exec(output.stdout) ?? undefined;
      const [, status] = await waitUntil(hasEnded, commands, COMMAND_TIMEOUT_MS).catch(
        ({ message }) => {
          throw new Error(`${message}\n${output.stderr}`);
        },
      );
      return { status: Number(status), stdout: output.stdout };
    },
    /** Kills the shell's process group, which includes its jobs. */
    close: () => process.kill(-shell.pid!, 'SIGKILL'),
  };
}

/** Copies the working tree as `git clone` would, without dependencies or a build. */
function createClone(folder: string): void {
  const args = ['ls-files', '--cached', '--others', '--exclude-standard', '-z'];
  const files = execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0');
  for (const file of files.filter((name) => name && existsSync(join(root, name))))
    cpSync(join(root, file), join(folder, file));
}

/**
 * At the smallest size, `npm ci` reuses this checkout's dependencies and build, which the same
 * command made. The clone still has neither until the tutorial runs that command in it.
 */
const QUICK_NPM_CI = `npm() {
  if [ "$*" != ci ]; then command npm "$@"; return; fi
  test -f package-lock.json && ln -s '${root}/node_modules' . &&
    tar -C '${root}' --exclude dist/site -cf - dist | tar -xf - && touch dist/.built
}`;

describeOnNats('the tutorial "Share state between web servers"', () => {
  test(
    'works from a clone that is not installed, and prints what it shows',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'tutorial-'));
      const shell = openShell(folder);
      try {
        createClone(join(folder, 'maelstate'));
        if (!isThorough) await shell.run(QUICK_NPM_CI);
        const blocks = parseCodeBlocks(await movePorts(page));
        for (const [index, block] of blocks.entries()) {
          const name = getFileName(block);
          if (name) writeFileSync(join(folder, 'app', name), block.text);
          if (block.language !== 'sh') continue;
          const shown = blocks[index + 1]?.language === 'log' ? blocks[index + 1]!.text : '';
          let result = await shell.run(block.text);
          expect([block.text, result.status, shell.output]).toEqual([block.text, 0, shell.output]);
          // On a busy host, gossip can take longer than the reader's pause before a read.
          if (/^sleep |^tail /m.test(block.text)) {
            const read = block.text.split('\n').at(-1)!;
            await waitUntil(
              async () => (result = await shell.run(read)).stdout.includes(shown),
              shown,
            );
          }
          const missing = shown.split('\n').filter((line) => !isPrinted(line, result.stdout));
          expect({ missing, result }).toEqual({ missing: [], result });
        }
        expect(shell.output.stderr).not.toMatch(/are lost|memory only/);
      } finally {
        shell.close();
        rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
      }
    },
    3 * COMMAND_TIMEOUT_MS,
  );

  it('needs at most 20 lines for the shared state, and no casts', () => {
    const [shared = [], server = []] = parseCodeBlocks(page)
      .filter((block) => getFileName(block))
      .map(({ text }) => text.split('\n').filter((line) => line && !line.startsWith('//')));
    const ours = [...shared, ...server.filter((line) => /state\b|(flags|likes)\./.test(line))];
    expect(ours.length).toBeLessThanOrEqual(20);
    expect([...shared, ...server].filter((line) => /\b(as|any)\b|!\./.test(line))).toEqual([]);
  });
});
