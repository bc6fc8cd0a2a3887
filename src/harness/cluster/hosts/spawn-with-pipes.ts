import { type ChildProcess, execFileSync, spawn, type SpawnOptions } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A child process and this process's ends of its standard streams. */
export interface PipedProcess extends Pick<ChildProcess, 'stdin' | 'stdout' | 'stderr'> {
  child: ChildProcess;
}

/** The file descriptors of a pipe's two ends. */
interface Pipe {
  read: number;
  write: number;
}

/**
 * Starts a process that can open its standard streams by name, such as `/dev/stdin`. Node.js gives a
 * child sockets, which Linux can't open by name, so they are only the fallback there.
 *
 * @param onClose Called when the process has ended and all of its output has been read.
 */
export function spawnWithPipes(
  bin: string,
  args: readonly string[],
  options: SpawnOptions,
  onClose: () => void,
): PipedProcess {
  const [input, output, log] = process.platform === 'linux' ? createPipes() : [];
  if (!input || !output || !log) {
    const child = spawn(bin, args, options).once('close', onClose);
    return { child, stdin: child.stdin, stdout: child.stdout, stderr: child.stderr };
  }
  const stdin = new Socket({ fd: input.write, readable: false });
  const stdout = new Socket({ fd: output.read, writable: false });
  const stderr = new Socket({ fd: log.read, writable: false });
  const stdio = [input.read, output.write, log.write];
  try {
    const child = spawn(bin, args, { ...options, stdio }).once('close', () => {
      stdin.destroy();
      stdout.resume();
    });
    let openCount = 3;
    for (const part of [child, stdout, stderr])
      part.once('close', () => --openCount === 0 && onClose());
    return { child, stdin, stdout, stderr };
  } catch (error) {
    for (const stream of [stdin, stdout, stderr]) stream.destroy();
    throw error;
  } finally {
    for (const fd of stdio) closeSync(fd);
  }
}

/**
 * Creates a pipe for each standard stream from an unlinked FIFO, because Node.js has no `pipe()`.
 * Returns an empty array on failure, for example without `mkfifo` or a writable temporary directory.
 */
function createPipes(): Pipe[] {
  const opened: number[] = [];
  const open = (path: string, flags: string) => {
    const fd = openSync(path, flags);
    opened.push(fd);
    return fd;
  };
  let directory = '';
  try {
    directory = mkdtempSync(join(tmpdir(), 'maelstate-'));
    const paths = ['stdin', 'stdout', 'stderr'].map((name) => join(directory, name));
    execFileSync('mkfifo', paths, { stdio: 'ignore' });
    return paths.map((path) => {
      // Opening one end blocks until the other end is open.
      const bothEnds = openSync(path, 'r+');
      try {
        return { read: open(path, 'r'), write: open(path, 'w') };
      } finally {
        closeSync(bothEnds);
      }
    });
  } catch {
    for (const fd of opened) closeSync(fd);
    return [];
  } finally {
    if (directory) rmSync(directory, { recursive: true, force: true });
  }
}
