import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { findFreePort } from '../../support/free-port.ts';
import { CURRENT_RELEASE } from '../../support/releases.ts';
import { waitUntil } from '../../support/wait-until.ts';

const TOKEN = 'a'.repeat(16);
const headers = { authorization: `Bearer ${TOKEN}` };

export interface AppOptions {
  /** The prefix of the keys that the process writes. */
  name: string;
  nats: string;
  cluster: string;
  nodes: string[] | 'auto';
  id?: string;
  dataDir?: string;
  staleness?: number;
  jetstream?: boolean;
  /** The directory of the built checkout to run. */
  release?: string;
  env?: Record<string, string>;
  /** Whether the process also deletes keys. */
  deletes?: boolean;
  /** An injected bug: after SIGTERM, the process writes once more and exits without `close()`. */
  skipsClose?: boolean;
}

/** The keys that `loadHistory` writes. They fill three parts of a state. */
export const LARGE_KEYS = Array.from({ length: 25 }, (_, index) => `large${index}`);

/** A process that runs `app.mjs`. */
export class AppProcess {
  readonly options: AppOptions;
  /** The keys of the operations that the process has reported, by outcome. */
  readonly keys = { put: [] as string[], removing: [] as string[], removed: [] as string[] };
  /** Resolves with the exit code, after the last operation has been recorded. */
  readonly exited: Promise<number | null>;
  stderr = '';
  readonly #child: ChildProcess;
  readonly #address: string;

  private constructor(options: AppOptions, port: number) {
    this.options = options;
    this.#address = `http://127.0.0.1:${port}`;
    const args = [
      join(import.meta.dirname, 'app.mjs'),
      JSON.stringify({ release: CURRENT_RELEASE, ...options, port, token: TOKEN }),
    ];
    this.#child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    this.#child.stderr!.on('data', (chunk) => (this.stderr += chunk));
    createInterface({ input: this.#child.stdout! }).on('line', (line) => {
      const [outcome, key] = line.split(' ') as [keyof AppProcess['keys'], string];
      this.keys[outcome].push(key);
    });
    this.exited = once(this.#child, 'close').then(([code]) => code);
  }

  static async start(options: AppOptions): Promise<AppProcess> {
    return new AppProcess(options, await findFreePort());
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<number | null> {
    this.signal(signal);
    return this.exited;
  }

  async getStatus(): Promise<any> {
    return (await fetch(`${this.#address}/status`, { headers })).json();
  }

  async readKeys(): Promise<Set<string>> {
    return new Set<string>((await this.post('keys')).keys);
  }

  async post(type: string, body = {}): Promise<any> {
    const init = { method: 'POST', headers, body: JSON.stringify(body) };
    const response = await fetch(`${this.#address}/${type}`, init);
    if (!response.ok) throw new Error(`${type}: ${await response.text()}\n${this.stderr}`);
    return response.json();
  }

  /** Overwrites 2.5 MB of values often enough for the map to drop its history. */
  async loadHistory(): Promise<void> {
    for (let round = 0; round < 9; round++)
      await Promise.all(LARGE_KEYS.map((key) => this.post('put', { key, length: 100_000 })));
  }

  waitUntilListening(): Promise<void> {
    return this.#waitUntil('listens', () => this.stderr.includes('is listening on'));
  }

  waitUntilReady(): Promise<void> {
    const isReady = async () => (await fetch(`${this.#address}/ready`).catch(() => {}))?.ok;
    return this.#waitUntil('is ready', isReady);
  }

  /** Waits until `serve()` has resolved, so that the process handles SIGTERM. */
  waitUntilWriting(): Promise<void> {
    return this.#waitUntil('writes', () => this.keys.put.length > 0);
  }

  waitUntilCutOff(): Promise<void> {
    return this.#waitUntil('is cut off', async () => (await this.getStatus()).state === 'cutOff');
  }

  async #waitUntil(goal: string, check: () => unknown): Promise<void> {
    await waitUntil(check, `${this.options.name} ${goal}`).catch(({ message }) => {
      throw new Error(`${message}\n${this.stderr}`);
    });
  }
}
