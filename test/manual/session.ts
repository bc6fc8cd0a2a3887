import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePort } from '../support/free-port.ts';
import { waitUntil } from '../support/wait-until.ts';

/** Commands that send requests to a running service. */
const CLIENT = /^(until )?curl |^npx maelstate (request|status|retry|plan|backup --out) ?/;

/** Flags that make a command finish quickly and without a browser. A repeated flag overrides. */
const SHORTENING_FLAGS: Record<string, string> = {
  test: '--time-limit 2',
  challenge: '--time-limit 1',
  explore: '--runs 20 --seed 1 --jobs 1 --shrink-time 1',
  verify: '--time-limit 5',
  play: '-o player.html',
};

const CURL_TIMEOUT = 28;

/** The result of a documented command. */
export interface CommandResult {
  status: number | null;
  output: string;
}

/**
 * Runs the commands of one page in order, as a reader would. Services listen on free loopback ports
 * instead of the documented ones, and a client command starts the service that it needs.
 */
export class Session {
  readonly #folder: string;
  readonly #executable: string;
  readonly #natsUrl: string;
  #port = 0;
  #service: { command: string; process: ChildProcess } | undefined;

  /** @param executable The file that `npx maelstate` would run in `folder`. */
  constructor(folder: string, executable: string, natsUrl: string) {
    this.#folder = folder;
    this.#executable = executable;
    this.#natsUrl = natsUrl;
  }

  async run(command: string): Promise<CommandResult> {
    this.#port ||= await findFreePort();
    const [, backup] = / --(?:backup|restore) (\S+)/.exec(command) ?? [];
    if (backup && !existsSync(join(this.#folder, backup)))
      await this.run(`npx maelstate backup --out ${backup}`);
    if (/^npx maelstate (run|serve)\b/.test(command)) return this.#startService(command);
    if (CLIENT.test(command)) await this.#startServiceFor(command);
    const { process, result } = this.#spawn(this.#rewrite(command));
    await once(process, 'close');
    if (command.includes(' kill -9 ')) await this.#startService(this.#service?.command ?? '');
    const isOpenStream = command.includes('curl -N') && process.exitCode === CURL_TIMEOUT;
    return { ...result, status: isOpenStream ? 0 : process.exitCode };
  }

  async stop(): Promise<void> {
    const process = this.#service?.process;
    if (!process || (process.exitCode ?? process.signalCode) !== null) return;
    process.kill('SIGKILL');
    await once(process, 'exit');
  }

  #rewrite(command: string): string {
    const [, name = ''] = /^npx maelstate (\w+)/.exec(command) ?? [];
    const flags = [SHORTENING_FLAGS[name] ?? ''];
    const address = `127.0.0.1:${this.#port}`;
    if (name === 'run' || name === 'serve') flags.push(`--host 127.0.0.1 --port ${this.#port}`);
    if (name && CLIENT.test(command) && !/--(nats|backup) /.test(command)) {
      flags.push(`--address http://${address}`);
    }
    return command
      .replace(/(?= -- | > |$)/, () => ` ${flags.join(' ')}`)
      .replace('npx maelstate', this.#executable)
      .replace('kill -9 PID', `kill -9 ${this.#service?.process.pid}`)
      .replace('0.0.0.0', '127.0.0.1')
      .replace('curl -N', 'curl -N --max-time 1')
      .replace(/--inspect\b(?!=)/, `--inspect=ws://${address}`)
      .replaceAll(/(localhost|127\.0\.0\.1):428\d\b/g, address)
      .replace('nats://HOST:4222', this.#natsUrl);
  }

  /** Starts the lock service or the order service, unless a suitable service is running. */
  async #startServiceFor(command: string): Promise<void> {
    const running = this.#service?.command ?? '';
    const [file] = /acquire|locks/.test(command) ? ['locks'] : (/order/.exec(command) ?? []);
    const [cluster = ''] = / --nats \S+ --cluster \S+/.exec(command) ?? [];
    const isSuitable = running.includes(file ?? '') && running.includes(cluster);
    if (isSuitable && running.startsWith('npx maelstate run')) return;
    const nodes = cluster && ' --nodes n0';
    const { status, output } = await this.#startService(
      `npx maelstate run ${file ?? 'order'}.ts --in-memory${cluster}${nodes}`,
    );
    if (status !== 0) throw new Error(`The service for "${command}" did not start:\n${output}`);
  }

  /** Replaces the running service, and waits until the new one responds or exits. */
  async #startService(command: string): Promise<CommandResult> {
    await this.stop();
    const { process, result } = this.#spawn(`exec ${this.#rewrite(command)}`);
    this.#service = { command, process };
    const url = `http://127.0.0.1:${this.#port}/${command.includes(' run ') ? 'ready' : ''}`;
    const hasExited = () => (process.exitCode ?? process.signalCode) !== null;
    const responds = async () => (await fetch(url).catch(() => undefined))?.ok;
    await waitUntil(async () => hasExited() || responds(), `${command} responds`);
    return { ...result, status: hasExited() ? null : 0 };
  }

  #spawn(command: string): { process: ChildProcess; result: { output: string } } {
    const process = spawn('/bin/sh', ['-c', command], { cwd: this.#folder });
    const result = { output: '' };
    for (const stream of [process.stdout, process.stderr]) {
      stream.on('data', (chunk) => (result.output += chunk));
    }
    return { process, result };
  }
}
