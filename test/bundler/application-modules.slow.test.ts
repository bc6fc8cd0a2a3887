import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../support/processes/cli-runner.ts';

const env = { ...process.env, VITE_STATE: 'fromVite', API_TOKEN: 'secret-token-value' };
const { folder, run } = createCliRunner(env);
const cli = (command: string) => run(command.split(' '));
function write(name: string, text: string): void {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), text);
}

write('tsconfig.json', '{ "compilerOptions": { "jsx": "preserve" } }');
write('dialog.css', 'p { color: red }');
write('logo.svg', '<svg/>');
for (const name of ['dialog.tsx', 'dialog.jsx']) {
  write(
    name,
    `import { createMachine } from 'xstate';
     import './dialog.css';
     import logo from './logo.svg';
     export const icon = <><img src={logo} /></>;
     export const dialog = createMachine({
       context: { env: import.meta.env },
       initial: import.meta.env.VITE_STATE,
       states: { [import.meta.env.VITE_STATE]: {}, [import.meta.env.MODE]: {} },
     });`,
  );
}
write(
  'echo.tsx',
  `import { defineProtocol, Json, reply, request } from 'maelstate';
   import { setup } from 'xstate';
   export const View = () => <p>echo</p>;
   const { env } = import.meta;
   export default setup({ schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }) }).createMachine({
     context: { token: env.API_TOKEN },
     on: { echo: { actions: reply(({ context, event }) => ({ echo: context.token ? event.body.echo : null })) } },
   });`,
);

it.each(['dialog.tsx', 'dialog.jsx'])(
  'renders a diagram of the machine in %s, which uses import.meta.env',
  async (file) => {
    const { status, stdout, stderr } = await cli(`diagram ${file} --format json`);
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(stdout).toContain('fromVite');
    expect(stdout).toContain('development');
    expect(stdout).not.toContain(env.API_TOKEN);
  },
);

it('builds a node that reads import.meta.env at run time instead of containing its values', async () => {
  expect(await cli('build echo.tsx -o echo')).toMatchObject({ status: 0 });
  expect(readFileSync(join(folder, 'echo'), 'utf8')).not.toMatch(/secret-token-value|fromVite/);
  expect(await cli('test -w echo --bin echo --simulate --time-limit 1')).toMatchObject({
    status: 0,
  });
});

it('saves a play page without the values of environment variables', async () => {
  expect(await cli('play -w echo --bin echo.tsx -o page.html')).toMatchObject({ status: 0 });
  expect(readFileSync(join(folder, 'page.html'), 'utf8')).not.toMatch(
    /secret-token-value|fromVite/,
  );
});

it.each([
  ['svg', "Object.defineProperty(globalThis, 'window', { value: Object.freeze({}) });"],
  ['play', 'Object.assign(globalThis, { window: new EventTarget(), document: {} });'],
])('draws a machine whose module defines a stand-in for window: %s', async (format, stub) => {
  write(`${format}-stub.ts`, `${stub}\nexport { default } from './echo.tsx';`);
  const command = format === 'svg' ? 'diagram' : 'play -w echo -o stub.html --bin';
  expect(await cli(`${command} ${format}-stub.ts`)).toMatchObject({ status: 0, stderr: '' });
});

it('applies the rest of a tsconfig.json that extends a package that is not installed', async () => {
  write('app/tsconfig.json', '{ "files": [], "references": [{ "path": "./tsconfig.app.json" }] }');
  write(
    'app/tsconfig.app.json',
    `{ // TypeScript allows comments and trailing commas.
      "extends": ["@example/tsconfig/strict.json", "./config/base"],
      "compilerOptions": { "useDefineForClassFields": false, },
    }`,
  );
  write('app/config/base.json', '{ "compilerOptions": { "paths": { "@/*": ["../src/*"] } } }');
  write('app/src/id.ts', "export enum Id { Ticket = 'ticket' }");
  write(
    'app/ticket.ts',
    `import { createMachine } from 'xstate';
     import { Id } from '@/id';
     class Fields { unset?: number }
     export default createMachine({ id: Id.Ticket, context: { keys: Object.keys(new Fields()) } });`,
  );
  const { stdout, stderr } = await cli('diagram app/ticket.ts --format json');
  expect(stderr).toBe('');
  expect(JSON.parse(stdout)).toEqual({ id: 'ticket', context: { keys: [] } });

  write('app/tsconfig.json', '{ "extends": ');
  expect(await cli('diagram app/ticket.ts --format json')).toMatchObject({
    status: 254,
    stderr: expect.stringContaining('tsconfig.json'),
  });
});

it('does not save a play page for a node that imports a module of Node.js', async () => {
  write(
    'reads.ts',
    "import { statSync } from 'node:fs';\nstatSync('.');\nexport { default } from './echo.tsx';",
  );
  expect(await cli('play -w echo --bin reads.ts -o reads.html')).toMatchObject({
    status: 254,
    stderr: expect.stringContaining(`can't import "node:fs"`),
  });
});
