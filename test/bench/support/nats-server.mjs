import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

/** Starts `nats-server` with JetStream on loopback. The caller kills `child`. */
export async function startNats(folder, port = -1) {
  const args = ['-a', '127.0.0.1', '-p', String(port), '-js', '-sd', folder];
  const child = spawn('nats-server', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  let address;
  for await (const line of createInterface({ input: child.stderr })) {
    address ??= /client connections on (\S+)/.exec(line)?.[1];
    if (line.includes('Server is ready')) break;
  }
  child.stderr.resume();
  return { child, url: `nats://${address}`, port: Number(address.split(':')[1]) };
}
