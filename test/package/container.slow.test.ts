import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { parseCodeBlocks } from '../support/markdown.ts';
import { packPackage } from './installed-package.ts';

const root = join(import.meta.dirname, '../..');
const directory = mkdtempSync(join(tmpdir(), 'container-'));
afterAll(() => rmSync(directory, { recursive: true }));

const context = join(directory, 'context');
const image = join(directory, 'image');
const app = join(image, 'app');

const shell = (line: string, cwd: string) =>
  execFileSync('sh', ['-c', line], { cwd, encoding: 'utf8', stdio: 'pipe' });

/** Adapts a Dockerfile line to run without a container: paths move into `image`, and the server binds to loopback. */
const adaptToHost = (line: string) =>
  line
    .replaceAll('/data', join(image, 'data'))
    .replace('chown node', 'chown "$(id -u)"')
    .replace('0.0.0.0', '127.0.0.1');

const steps: Record<string, (rest: string) => unknown> = {
  FROM: (name) => expect(name).toMatch(/^node:/),
  WORKDIR: (path) => expect(join(image, path)).toBe(app),
  COPY: (files) => shell(`cp ${files.replace(/\.\/$/, app)}`, context),
  RUN: (line) => shell(adaptToHost(line), app),
  USER: (name) => expect(name).toBe('node'),
  VOLUME: (path) => expect(path).toBe('/data'),
  EXPOSE: (port) => expect(port).toBe('4280'),
};

test('the documented Dockerfile starts a ready service from a package tarball', async () => {
  for (const path of [context, app]) mkdirSync(path, { recursive: true });
  const tarball = packPackage(context);
  shell(`npm init -y && npm install --prefer-offline --no-audit ${tarball} xstate@5`, context);
  shell(`cp ${root}/test/examples/shop/order.ts .`, context);

  const page = readFileSync(join(root, 'docs/how-to/operations/deploy.md'), 'utf8');
  const dockerfile =
    parseCodeBlocks(page).find(({ language }) => language === 'dockerfile')?.text ?? '';
  const lines = dockerfile
    .split('\n')
    .map((line) => /^(\w+) (.*)$/.exec(line)?.slice(1) as string[]);
  const [, entry] = lines.pop() as [string, string];
  for (const [step, rest] of lines as [string, string][]) {
    expect(Object.keys(steps)).toContain(step);
    steps[step]!(rest);
  }

  const [command, ...args] = JSON.parse(adaptToHost(entry)) as [string, ...string[]];
  const env = { ...process.env, MAELSTATE_TOKEN: 'c0ffee'.repeat(4) };
  const flags = adaptToHost('--port 0 --data-dir /data').split(' ');
  const service = spawn(command, [...args, ...flags], { cwd: app, env });
  try {
    const address = await new Promise<string>((resolve, reject) => {
      let stderr = '';
      service.once('exit', () => reject(new Error(stderr)));
      service.stderr.on('data', (text) => {
        stderr += text;
        const [, found] = /is listening on (\S+)/.exec(stderr) ?? [];
        if (found) resolve(found);
      });
    });
    expect((await fetch(new URL('ready', `${address}/`))).status).toBe(200);
  } finally {
    service.kill();
    await once(service, 'close');
  }
}, 300_000);
