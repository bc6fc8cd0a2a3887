import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { listen } from '../../src/transport/http/listen.ts';
import { readPage } from '../support/markdown.ts';
import { describeOnNats } from '../support/nats/nats-server.ts';

test('the nginx example closes idle upstream connections before the server does', async () => {
  const page = readPage('docs/how-to/operations/deploy.md');
  const upstream = /^upstream \w+ \{[^}]*\}/m.exec(page)?.[0] ?? '';
  const nginxSeconds = Number(/^ +keepalive_timeout (\d+)s;/m.exec(upstream)?.[1]);
  const server = await listen(() => new Response('ok'), { port: 0 });
  const { headers } = await fetch(server.address);
  server.close();
  const serverSeconds = Number(/timeout=(\d+)/.exec(headers.get('keep-alive') ?? '')?.[1]);
  expect(nginxSeconds).toBeLessThan(serverSeconds);
});

describeOnNats('the documented configuration for three NATS servers', () => {
  test('passes nats-server validation', () => {
    const page = readPage('docs/how-to/operations/cluster.md');
    const [, config = ''] = /```\n(server_name[^`]*)```/.exec(page) ?? [];
    const directory = mkdtempSync(join(tmpdir(), 'recipe-'));
    writeFileSync(join(directory, 'server.conf'), config);
    const args = ['-t', '-c', join(directory, 'server.conf')];
    expect(() => execFileSync('nats-server', args, { stdio: 'pipe' })).not.toThrow();
    expect(config).toContain('routes: [');
    rmSync(directory, { recursive: true });
  });
});
