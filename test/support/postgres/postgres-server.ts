import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import pg from 'pg';
import { waitUntil } from '../wait-until.ts';
import { findFreePort } from '../free-port.ts';
import { createOncePerRun } from '../run-cache.ts';

const DEBIAN_ROOT = '/usr/lib/postgresql';

const INITDB_ARGS =
  '-D data -U postgres -E UTF8 --no-locale --no-sync --auth-local=trust --auth-host=scram-sha-256'.split(
    ' ',
  );

/** When the tests run as root, the server's user cannot enter the test run's private temporary directory. */
const TEMPORARY_ROOT = process.getuid?.() === 0 ? '/tmp' : tmpdir();

const binaries = [
  ...(existsSync(DEBIAN_ROOT) ? readdirSync(DEBIAN_ROOT) : []).map((version) =>
    join(DEBIAN_ROOT, version, 'bin'),
  ),
  ...(process.env['PATH'] ?? '').split(delimiter),
].find((directory) => ['initdb', 'postgres'].every((name) => existsSync(join(directory, name))));

export const isPostgresInstalled = binaries !== undefined;

/** Returns the path of a PostgreSQL program, such as `pg_dump`. */
export const getProgram = (name: string) => join(binaries as string, name);

/** PostgreSQL refuses to run as root. */
function getUnprivilegedUser(): { uid: number; gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const getId = (flag: string) =>
    Number(execFileSync('id', [flag, 'nobody'], { encoding: 'utf8' }));
  return { uid: getId('-u'), gid: getId('-g') };
}

/** Creates a temporary directory for a server, and returns the options with which to spawn the server. */
export function createServerDirectory(root = TEMPORARY_ROOT) {
  const cwd = mkdtempSync(join(root, 'postgres-'));
  const user = getUnprivilegedUser();
  if (user) chownSync(cwd, user.uid, user.gid);
  return { cwd, ...user };
}

/** A temporary PostgreSQL server on a free loopback port. It requires passwords. */
export class PostgresServer {
  readonly port: number;
  /** The end of the server's log. */
  log = '';
  readonly #fsync: boolean;
  readonly #directory: string;
  readonly #spawnOptions: { cwd: string; uid?: number; gid?: number };
  #child: ChildProcess | undefined;

  private constructor(port: number, fsync: boolean, root: string) {
    this.port = port;
    this.#fsync = fsync;
    this.#spawnOptions = createServerDirectory(root);
    this.#directory = this.#spawnOptions.cwd;
  }

  /** `root` is the directory in which the server's directory is created. */
  static async start({ fsync = false, root = TEMPORARY_ROOT } = {}): Promise<PostgresServer> {
    const server = new PostgresServer(await findFreePort(), fsync, root);
    await server.#createDatabase();
    await server.resume();
    await server.query(`CREATE ROLE app LOGIN PASSWORD 'app-secret'`);
    await server.query('GRANT CREATE ON DATABASE postgres TO app');
    return server;
  }

  /** Returns a URL for a role. The default role is not a superuser. */
  getUrl(credentials = 'app:app-secret', port = this.port): string {
    return `postgres://${credentials}@127.0.0.1:${port}/postgres`;
  }

  /** Opens a session as the superuser. The caller must end it. */
  async connect(): Promise<pg.Client> {
    const client = new pg.Client({
      host: this.#directory,
      port: this.port,
      user: 'postgres',
      database: 'postgres',
    });
    client.on('error', () => {});
    await client.connect();
    return client;
  }

  /** Runs a statement as the superuser. */
  async query(text: string, values?: unknown[]): Promise<Record<string, any>[]> {
    const client = await this.connect();
    try {
      return (await client.query(text, values)).rows;
    } finally {
      await client.end();
    }
  }

  /** Starts a replica. From then on, this server's commits wait for it. */
  async startSynchronousReplica(): Promise<PostgresServer> {
    const replica = new PostgresServer(await findFreePort(), this.#fsync, dirname(this.#directory));
    const source = ['-h', this.#directory, '-p', String(this.port), '-U', 'postgres'];
    const options = '-D data --write-recovery-conf --checkpoint=fast --no-sync'.split(' ');
    await replica.#run(getProgram('pg_basebackup'), [...source, ...options]);
    await replica.resume();
    await this.configure('synchronous_standby_names', '*');
    const synchronous = `SELECT FROM pg_stat_replication WHERE sync_state = 'sync'`;
    await waitUntil(async () => (await this.query(synchronous)).length > 0);
    return replica;
  }

  /** Turns a replica into a primary. */
  async promote(): Promise<void> {
    await this.#run(getProgram('pg_ctl'), ['promote', '--wait', '-D', 'data']);
  }

  /** Enables TLS with a self-signed certificate for `localhost`, and returns the certificate's path. Requires `openssl`. */
  async enableTls(): Promise<string> {
    const request =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost';
    await this.#run(
      'openssl',
      `${request} -keyout data/server.key -out data/server.crt`.split(' '),
    );
    await this.configure('ssl', 'on');
    return join(this.#directory, 'data/server.crt');
  }

  /** Stops the server without a checkpoint, like a crash. */
  async crash(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child?.kill('SIGQUIT')) await once(child, 'exit');
  }

  /** Starts the server with its existing data. */
  async resume(): Promise<void> {
    const directory = this.#directory;
    const args = ['-D', join(directory, 'data'), '-h', '127.0.0.1', '-p', String(this.port)];
    const child = spawn(
      getProgram('postgres'),
      [...args, '-k', directory, `--fsync=${this.#fsync}`],
      {
        ...this.#spawnOptions,
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );
    child.stderr.on('data', (chunk) => (this.log = this.log.slice(-100_000) + chunk));
    this.#child = child;
    await waitUntil(() => {
      if (child.exitCode !== null)
        throw new Error(`PostgreSQL exited with status ${child.exitCode}`);
      // A replica rejects every SELECT if the default isolation level is serializable.
      return this.query('SHOW port').catch(() => undefined);
    }, 'PostgreSQL accepts connections');
  }

  async stop(): Promise<void> {
    await this.crash();
    // Deleting the files synchronously would stall the proxies of concurrent tests.
    await rm(this.#directory, { recursive: true, force: true });
  }

  /** Changes a setting for all sessions, including open ones. */
  async configure(name: string, value: string): Promise<void> {
    await this.query(`ALTER SYSTEM SET ${name} = '${value}'`);
    await this.query('SELECT pg_reload_conf()');
    await waitUntil(async () => (await this.query(`SHOW ${name}`))[0]?.[name] === value);
  }

  /** In a Jest run, servers copy one empty database, which is much faster than `initdb`. */
  async #createDatabase(): Promise<void> {
    const initialize = () => execFileSync(getProgram('initdb'), INITDB_ARGS, this.#spawnOptions);
    if (!process.env['JEST_WORKER_ID']) return void initialize();
    const template = createOncePerRun('database', (directory) => {
      initialize();
      execFileSync('mv', [join(this.#directory, 'data'), directory]);
    });
    await promisify(execFile)('cp', ['-a', join(template, 'data'), this.#directory]);
  }

  async #run(program: string, args: string[]): Promise<void> {
    await promisify(execFile)(program, args, this.#spawnOptions);
  }
}
