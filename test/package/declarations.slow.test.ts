import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../support/processes/cli-runner.ts';
import { CURRENT_RELEASE, installRelease } from '../support/releases.ts';

const { folder, runShell } = createCliRunner();
const tsc = join(CURRENT_RELEASE, 'node_modules/.bin/tsc');
const flags = '--strict --declaration --skipLibCheck --module nodenext';

it('a project that emits declarations can export a hook that satisfies Migrate', async () => {
  installRelease(folder, CURRENT_RELEASE);
  writeFileSync(
    join(folder, 'hooks.ts'),
    `import type { Migrate } from 'maelstate/client';
import 'xstate';
export const convertContext = (({ context }) => ({ context })) satisfies Migrate;
export const convertChildren = (({ children = [] }) => ({ children })) satisfies Migrate;`,
  );
  expect(await runShell(`"${tsc}" ${flags} hooks.ts`)).toMatchObject({ status: 0, stdout: '' });
});

it('a project that emits declarations can export generic protocols and rpcFor', async () => {
  const project = join(folder, 'generic');
  mkdirSync(project);
  installRelease(project, CURRENT_RELEASE);
  for (const name of ['typebox', 'zod'])
    symlinkSync(join(CURRENT_RELEASE, 'node_modules', name), join(project, 'node_modules', name));
  writeFileSync(
    join(project, 'generic.ts'),
    `import { defineProtocol, type EventOf, type OneWayBody, request, rpcFor } from 'maelstate';
import { type TSchema, Type } from 'typebox';
import { setup } from 'xstate';
import { z } from 'zod';
export function createCodec<T extends TSchema>(value: T) {
  const protocol = defineProtocol({ put: request({ value, ttl: z.number().optional() }, { value }) });
  return {
    received: (event: EventOf<typeof protocol, 'put'>) => event.body,
    sent: (body: OneWayBody<typeof protocol>) => ({ ...body }),
  };
}
const protocol = defineProtocol({ get: request({ key: Type.String() }, { value: z.number() }) });
export default setup({ actors: { rpc: rpcFor(protocol) } }).createMachine({});`,
  );
  const command = `"${tsc}" ${flags} generic.ts`;
  expect(await runShell(command, 'generic')).toMatchObject({ status: 0, stdout: '' });
});
