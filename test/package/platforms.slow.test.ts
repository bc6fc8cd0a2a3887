import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { installPackage } from './installed-package.ts';
import { UserFolder } from './user-folder.ts';

const installed = installPackage();
const folder = new UserFolder(installed, 'shop', dirname(process.execPath));
afterAll(() => rmSync(installed, { recursive: true }));

const light = `
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';
const light = createMachine({ id: 'light', initial: 'red', states: { red: { on: { go: 'green' } }, green: {} } });
export const lights = await serve(light, { dataDir: 'data', log: () => {}, path: '/lights' });
`;

const program = `
import { lights } from './lights';
console.log((await lights.send('1', { type: 'go' })).value);
const page = new Request('http://localhost/lights', { headers: { accept: 'text/html' } });
console.log((await (await lights.fetch(page, () => true)).text()).length > 50_000);
await lights.close();
`;

const layout = `
export default function Layout({ children }: { children: React.ReactNode }) {
  return <html><body>{children}</body></html>;
}
`;

const route = `
import { lights } from '../../../lights';
const answer = (request: Request) => lights.fetch(request, () => true);
export { answer as GET, answer as POST };
`;

beforeAll(() => {
  const names = ['bun', 'deno', 'next', 'react', 'react-dom', '@types/react', 'typescript'];
  execFileSync('npm', ['install', '--prefer-offline', '--silent', ...names], { cwd: installed });
  folder.write('package.json', '{"type":"module"}');
  folder.write('lights.ts', light);
  folder.write('program.ts', program);
}, 300_000);

test.each(['bun run', 'deno run --allow-all --unstable-sloppy-imports'])(
  'an embedded service runs with %s',
  async (run) => {
    expect(await folder.run(`rm -rf data && timeout 60 ${run} program.ts`)).toBe('green\ntrue\n');
  },
);

test.each(['--turbopack', '--webpack'])(
  'an embedded service runs in a Next.js app built with %s',
  async (bundler) => {
    await folder.run("mkdir -p 'app/lights/[[...path]]' && rm -rf data .next");
    folder.write('app/layout.tsx', layout);
    folder.write('app/lights/[[...path]]/route.ts', route);
    await folder.run(`NEXT_TELEMETRY_DISABLED=1 next build ${bundler}`);
    const server = folder.start('next', 'start', '-H', '127.0.0.1', '-p', '0');
    try {
      const address = await new Promise<string>((resolve) => {
        server.stdout?.on('data', (text) => {
          const [found] = /http:\/\/127\.0\.0\.1:\d+/.exec(String(text)) ?? [];
          if (found) resolve(found);
        });
      });
      const go = { method: 'POST', body: '{"type":"go"}' };
      expect(await (await fetch(`${address}/lights/1`, go)).json()).toMatchObject({
        value: 'green',
      });
      const page = await fetch(`${address}/lights`, { headers: { accept: 'text/html' } });
      expect(await page.text()).toMatch(/<title>light/);
    } finally {
      server.kill();
    }
  },
  600_000,
);
