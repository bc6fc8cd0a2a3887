import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { findFreePort } from '../free-port.ts';
import { createServerDirectory } from './postgres-server.ts';

const program = ['/usr/sbin', ...(process.env['PATH'] ?? '').split(delimiter)]
  .map((directory) => join(directory, 'pgbouncer'))
  .find((path) => existsSync(path));

export const isPgBouncerInstalled = program !== undefined;

/** Starts PgBouncer in transaction mode, in front of the `PostgresServer` at a loopback port. */
export async function startPgBouncer(serverPort: number) {
  const port = await findFreePort();
  const spawnOptions = createServerDirectory();
  const { cwd } = spawnOptions;
  writeFileSync(join(cwd, 'users.txt'), '"app" "app-secret"\n');
  writeFileSync(
    join(cwd, 'pgbouncer.ini'),
    `[databases]
postgres = host=127.0.0.1 port=${serverPort}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users.txt
pool_mode = transaction
default_pool_size = 50
; By default, PgBouncer waits 15 seconds before it reconnects to a server that was down.
server_login_retry = 1
`,
  );
  const child = spawn(program as string, ['pgbouncer.ini'], spawnOptions);
  await new Promise<void>((resolve, reject) => {
    let log = '';
    child.stderr.on(
      'data',
      (chunk) => (log = log.slice(-1000) + chunk).includes('process up') && resolve(),
    );
    child.on('error', reject).on('close', () => reject(new Error(`PgBouncer exited: ${log}`)));
  });
  async function stop(): Promise<void> {
    if (child.kill('SIGKILL')) await once(child, 'exit');
    rmSync(cwd, { recursive: true, force: true });
  }
  return { port, stop };
}
