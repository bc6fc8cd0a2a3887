import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { findChallenge } from '../../../src/harness/challenges/challenges.ts';
import { findNode } from '../../../src/harness/challenges/find-node.ts';

const folder = mkdtempSync(join(tmpdir(), 'nodes-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('findNode prefers a file that can run to a diagram or a directory with the same name', () => {
  mkdirSync(join(folder, 'echo'));
  for (const name of ['echo.svg', 'echo.ts']) writeFileSync(join(folder, name), '');
  expect(findNode(folder, findChallenge('1'))).toBe(join(folder, 'echo.ts'));
});
