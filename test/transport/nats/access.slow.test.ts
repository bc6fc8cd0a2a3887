import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { connectToNats } from '../../../src/transport/nats/connect-to-nats.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { createCliRunner, cliBin } from '../../support/processes/cli-runner.ts';

const echo = join(import.meta.dirname, '../../../bin/echo');
const writeCredentials = join(import.meta.dirname, '../../support/nats/write-credentials.mjs');

describeOnNats('NATS authentication', () => {
  const directory = mkdtempSync(join(tmpdir(), 'access-'));
  const [key, ca] = [join(directory, 'key.pem'), join(directory, 'ca.pem')];
  const password = 'open-sesame';
  const cli = createCliRunner();
  const originalEnv = { ...process.env };
  let server: NatsServer;

  beforeAll(async () => {
    const self = '-subj /CN=localhost -addext subjectAltName=IP:127.0.0.1';
    const request = `req -x509 -newkey rsa:2048 -nodes -days 2 ${self} -keyout ${key} -out ${ca}`;
    execFileSync('openssl', request.split(' '), { stdio: 'ignore' });
    const access = ['--tls', '--tlscert', ca, '--tlskey', key, '--user', 'ann', '--pass', password];
    server = await NatsServer.start(...access);
  });
  afterEach(() => {
    process.env = { ...originalEnv };
  });
  afterAll(async () => {
    await server.stop();
    rmSync(directory, { recursive: true });
  });

  /** Sets the environment variables, connects, and completes a round trip to the server. */
  async function connectWith(variables: Record<string, string>): Promise<string> {
    Object.assign(process.env, variables);
    const connection = await connectToNats(server.url, 'test');
    await connection.flush();
    await connection.close();
    return 'connected';
  }

  test('connects with a user and password over TLS', async () => {
    const variables = { NATS_USER: 'ann', NATS_PASSWORD: password, NATS_CA: ca };
    expect(await connectWith(variables)).toBe('connected');
  });

  test('connects with a NATS CLI context file', async () => {
    mkdirSync(join(directory, 'nats/context'), { recursive: true });
    const context = { description: '', url: 'nats://nowhere', user: 'ann', password, ca };
    writeFileSync(join(directory, 'nats/context/far.json'), JSON.stringify(context));
    const variables = { XDG_CONFIG_HOME: directory, NATS_CONTEXT: 'far' };
    expect(await connectWith(variables)).toBe('connected');
  });

  test('connects with a context file that has an NKey, or a JWT and seed', async () => {
    execFileSync(process.execPath, [writeCredentials, directory]);
    const connectWithContext = async (config: string, context: string) => {
      const other = await NatsServer.start('--config', join(directory, config));
      const variables = { XDG_CONFIG_HOME: directory, HOME: directory, NATS_CONTEXT: context };
      Object.assign(process.env, variables);
      const connection = await connectToNats(other.url, 'test').finally(() => other.stop());
      await connection.close();
    };
    await connectWithContext('keys.conf', 'bob');
    await connectWithContext('server.conf', 'ann');
    await expect(connectWithContext('keys.conf', 'ann')).rejects.toThrow(/authoriz/i);
  });

  test('treats a user without a password as a token', async () => {
    const other = await NatsServer.start('--auth', 'sesame');
    process.env['NATS_USER'] = 'sesame';
    const connection = await connectToNats(other.url, 'test').finally(() => other.stop());
    await connection.close();
    expect(connection.isClosed()).toBe(true);
  });

  test('rereads the context file when it reconnects', async () => {
    const other = await NatsServer.start();
    const rotatePassword = async (secret: string) => {
      const context = JSON.stringify({ user: 'ann', password: secret });
      writeFileSync(join(directory, 'nats/context/near.json'), context);
      await other.kill();
      await other.restart('--user', 'ann', '--pass', secret);
    };
    await rotatePassword('one');
    Object.assign(process.env, { XDG_CONFIG_HOME: directory, NATS_CONTEXT: 'near' });
    const connection = await connectToNats(other.url, 'test');
    const outcome = (async () => {
      for await (const { type } of connection.status()) if (type === 'reconnect') return type;
      return 'over';
    })();
    await rotatePassword('two');
    expect(await outcome).toBe('reconnect');
    await connection.close();
    await other.stop();
  });

  test('connects with a credentials file', async () => {
    execFileSync(process.execPath, [writeCredentials, directory]);
    const other = await NatsServer.start('--config', join(directory, 'server.conf'));
    const runRequest = (variables: string) =>
      cli.runShell(`${variables} ${cliBin} request holders --nats ${other.url}`);
    // An authenticated client gets node-not-found, because no service is running.
    expect((await runRequest('')).stderr).toMatch(/authoriz/i);
    expect((await runRequest(`NATS_CREDS=${directory}/ann.creds`)).stderr).toMatch(
      /^node-not-found/,
    );
    await other.stop();
  });

  test.each([
    [
      'a wrong password',
      { NATS_USER: 'ann', NATS_PASSWORD: 'simsalabim', NATS_CA: ca },
      /authoriz/i,
    ],
    [
      'an untrusted server certificate',
      { NATS_USER: 'ann', NATS_PASSWORD: password },
      /certificate/,
    ],
  ])('fails on %s without revealing the password', async (_, variables, reason) => {
    const errorText = String(await connectWith(variables).catch((error) => error));
    expect(errorText).toMatch(reason);
    expect(errorText).not.toContain(variables.NATS_PASSWORD);
  });

  test('does not expose the password in the process list, output, or saved run', async () => {
    const variables = `NATS_USER=ann\nNATS_PASSWORD=${password}\nNATS_CA=${ca}\n`;
    writeFileSync(join(directory, 'variables'), variables);
    const command = `${cliBin} test -w echo --nats ${server.url} --bin ${echo} --node-count 1 --time-limit 2`;
    const run = cli.runShell(`set -a; . ${directory}/variables; exec ${command}`, 'run');
    await cli.untilUnderWay('run');
    const processes = execFileSync('ps', ['-Aww', '-o', 'args='], { encoding: 'utf8' }).split('\n');
    const testProcesses = processes.filter((line) => line.includes(`--nats ${server.url}`));
    const { stdout, stderr, status } = await run;
    expect(stdout).toMatch(/^VALID/m);
    expect(status).toBe(0);
    const files = readdirSync(cli.folder, { recursive: true, encoding: 'utf8' })
      .map((name) => join(cli.folder, name))
      .filter((file) => statSync(file).isFile());
    expect(testProcesses.length).toBeGreaterThan(1); // the harness and the node
    expect(files.length).toBeGreaterThan(3);
    const texts = [
      ...testProcesses,
      stdout,
      stderr,
      ...files.map((file) => readFileSync(file, 'utf8')),
    ];
    expect(texts.filter((text) => text.includes(password))).toEqual([]);
  });
});
