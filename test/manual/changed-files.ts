import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseCodeBlocks } from '../support/markdown.ts';

/** Every page has passed as it is in this commit. Advance it after a run at full size. */
const VERIFIED_COMMIT = '9ee0906a0';

/**
 * Returns a test for whether the code blocks of a page in a working tree differ from those in a
 * commit. If the clone doesn't have that commit, every page counts as changed.
 */
export function compareWithCommit(cwd: string, commit: string): (page: string) => boolean {
  return (page) => {
    const old = spawnSync('git', ['show', `${commit}:${page}`], { cwd, encoding: 'utf8' });
    const blocks = parseCodeBlocks(readFileSync(join(cwd, page), 'utf8'));
    return old.status !== 0 || !isDeepStrictEqual(parseCodeBlocks(old.stdout), blocks);
  };
}

/** Returns whether a page's commands, code, or output have changed since `VERIFIED_COMMIT`. */
export const hasChanged = compareWithCommit(join(import.meta.dirname, '../..'), VERIFIED_COMMIT);
