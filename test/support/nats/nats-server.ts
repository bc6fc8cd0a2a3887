import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe } from '@jest/globals';
import { findFreePort } from '../free-port.ts';
import { waitUntil } from '../wait-until.ts';

function isInstalled(): boolean {
  try {
    execFileSync('nats-server', ['--version'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}

const hasServer = isInstalled();
if (!hasServer)
  process.stderr.write('nats-server is not installed, so the NATS tests are skipped\n');

/** `describe` for tests that need `nats-server`. Skips the tests if it isn't installed. */
export const describeOnNats = hasServer ? describe : describe.skip;

/** A NATS server process for one test, with JetStream enabled, on a free loopback port. */
export class NatsServer {
  readonly url: string;
  readonly #port: number;
  readonly #args: readonly string[];
  readonly folder = mkdtempSync(join(tmpdir(), 'nats-'));
  #child: ChildProcess | undefined;

  private constructor(port: number, args: readonly string[]) {
    this.#port = port;
    this.#args = args;
    this.url = `nats://127.0.0.1:${port}`;
  }

  static async start(...args: string[]): Promise<NatsServer> {
    const server = new NatsServer(await findFreePort(), args);
    await server.restart();
    return server;
  }

  /** Kills the server. The default signal simulates a crash. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (!this.#child || (this.#child.exitCode ?? this.#child.signalCode) !== null) return;
    this.#child.kill(signal);
    await once(this.#child, 'exit');
  }

  /** Starts the server on the same port, with `extraArgs` added to its original arguments. */
  async restart(...extraArgs: string[]): Promise<void> {
    const baseArgs = ['-a', '127.0.0.1', '-p', String(this.#port), '-js', '-sd', this.folder];
    this.#child = spawn('nats-server', [...baseArgs, ...this.#args, ...extraArgs], {
      stdio: 'ignore',
    });
    await waitUntil(async () => {
      if (await this.#isResponding()) return true;
      if (this.#child?.exitCode === null) return false;
      throw new Error(`nats-server ${this.#args.join(' ')} exited during startup`);
    }, 'nats-server responds');
  }

  async stop(): Promise<void> {
    await this.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }

  #isResponding(): Promise<boolean> {
    return new Promise((resolve) => {
      const socket = connect(this.#port, '127.0.0.1');
      socket.once('error', () => resolve(false));
      socket.once('data', () => {
        socket.destroy();
        resolve(true);
      });
    });
  }
}
