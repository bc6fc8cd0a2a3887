import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { getMissingDependencyHint } from '../../src/bundler/missing-dependency-hint.ts';

const readManifest = (folder: string) =>
  JSON.parse(readFileSync(join(import.meta.dirname, '../..', folder, 'package.json'), 'utf8'));

test('engines and the hint for a missing bundler name the Node.js versions that Rolldown supports', () => {
  const { node } = readManifest('node_modules/rolldown').engines;
  expect(readManifest('.').engines.node).toBe(node);
  expect(getMissingDependencyHint(new Error("Cannot find package 'rolldown'"))).toContain(node);
});

test('the range of @hono/node-server excludes 2.2, which drops Node.js 20', () => {
  expect(readManifest('.').dependencies['@hono/node-server']).toMatch(/^~2\.1\./);
});
