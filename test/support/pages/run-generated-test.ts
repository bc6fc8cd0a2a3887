import assert from 'node:assert/strict';
import { expect } from '@jest/globals';
import { play } from 'maelstate/testing';

/**
 * Runs the source of a test that `maelstate play` generated, using `node` instead of the node that it
 * imports.
 */
export async function runGeneratedTest(text: string, node: unknown, view?: unknown): Promise<void> {
  const code = text.replaceAll(/^import .*$/gm, '');
  const test = new Function('it', 'expect', 'assert', 'play', 'node', 'view', code);
  const bodies: (() => unknown)[] = [];
  test((_name: string, body: () => unknown) => bodies.push(body), expect, assert, play, node, view);
  expect(bodies).toHaveLength(1);
  await bodies[0]?.();
}
