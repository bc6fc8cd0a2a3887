import { expect, it } from '@jest/globals';
import { PageBuilds } from '../../../src/harness/viewer/page-builds.ts';

it('PageBuilds reports progress until its one build ends, and then builds again', async () => {
  const builds = new PageBuilds();
  const finishers: ((page: string) => void)[] = [];
  const build = () => new Promise<string>((resolve) => finishers.push(resolve));
  expect(await builds.poll('run', build)).toEqual(expect.any(Number));
  finishers[0]!('page');
  expect(await builds.poll('run', build)).toBe('page');
  expect(finishers).toHaveLength(1);
  await expect(builds.poll('run', () => Promise.reject(new Error('gone')))).rejects.toThrow('gone');
});
