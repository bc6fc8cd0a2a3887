import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { compareWithCommit } from './changed-files.ts';

it('selects the pages whose code differs from a commit, or all if the commit is missing', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'pages-'));
  const settings = ['user.name=test', 'user.email=test@example.com', 'commit.gpgSign=false'];
  const git = (...args: string[]) =>
    execFileSync('git', [...settings.flatMap((setting) => ['-c', setting]), ...args], { cwd });
  const pages = ['same.md', 'committed.md', 'edited.md', 'new.md'];
  const write = (page: string, text: string, command: string) =>
    writeFileSync(join(cwd, page), `${text}\n\n\`\`\`sh\n${command}\n\`\`\`\n`);
  git('init', '--quiet');
  for (const page of pages.slice(0, 3)) write(page, 'Released', 'ls');
  git('add', '.');
  git('commit', '-m', 'Release');
  write('same.md', 'Reworded', 'ls');
  write('committed.md', 'Released', 'pwd');
  git('commit', '-am', 'Change');
  for (const page of pages.slice(2)) write(page, 'Released', 'pwd');

  expect(pages.filter(compareWithCommit(cwd, 'HEAD~1'))).toEqual(pages.slice(1));
  expect(pages.filter(compareWithCommit(cwd, 'abcdef12'))).toEqual(pages);
});
