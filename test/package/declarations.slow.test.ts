import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../support/processes/cli-runner.ts';
import { CURRENT_RELEASE, installRelease } from '../support/releases.ts';

const { folder, runShell } = createCliRunner();

it('a project that emits declarations can export a hook that satisfies Migrate', async () => {
  installRelease(folder, CURRENT_RELEASE);
  writeFileSync(
    join(folder, 'hooks.ts'),
    `import type { Migrate } from 'maelstate/client';
import 'xstate';
export const convertContext = (({ context }) => ({ context })) satisfies Migrate;
export const convertChildren = (({ children = [] }) => ({ children })) satisfies Migrate;`,
  );
  const tsc = join(CURRENT_RELEASE, 'node_modules/.bin/tsc');
  const flags = '--strict --declaration --skipLibCheck --module nodenext';
  expect(await runShell(`"${tsc}" ${flags} hooks.ts`)).toMatchObject({ status: 0, stdout: '' });
});
