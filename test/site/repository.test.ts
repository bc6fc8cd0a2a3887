import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { Repository } from '../../src/site/repository.ts';

it('the site omits the pages in hidden directories', () => {
  const root = mkdtempSync(join(tmpdir(), 'repository-'));
  for (const directory of ['docs', 'machines', 'src', 'test/nodes', 'test/.mutants/echo']) {
    mkdirSync(join(root, directory), { recursive: true });
    writeFileSync(join(root, directory, 'README.md'), '');
  }
  const { markdownPaths } = new Repository(root);
  expect(markdownPaths.filter((path) => path.startsWith('test'))).toEqual(['test/nodes/README.md']);
});
