import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import { buildOnce } from '../../../support/nodes/build-once.ts';
import { NodeProcess } from '../../../support/processes/node-process.ts';
import { runs } from '../../../support/runs.ts';
import { waitUntil } from '../../../support/wait-until.ts';

/** The documented limit of the wait. A starved process can use up that time. */
const WAIT_MS = 500;

// A memory file system keeps the syncs of other tests from delaying these.
const root = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'erasure-'));
afterAll(() => rmSync(root, { recursive: true }));

const preload = join(import.meta.dirname, 'slow-compaction.mjs');
type Sync = number | 'fails';
const getEnv = (sync: Sync) => ({ NODE_OPTIONS: `--import=${preload}`, SYNC: `${sync}` });

/** Runs `app.mjs`. `keys` are the keys that a restart with a higher `ttlMs` finds. */
async function runApp(sync: Sync, bursts: number[]) {
  const dataDir = mkdtempSync(join(root, 'data-'));
  const args = [join(import.meta.dirname, 'app.mjs'), JSON.stringify({ dataDir, bursts })];
  const settings = { env: { ...process.env, ...getEnv(sync) }, timeout: 25_000 };
  const { stdout } = await promisify(execFile)(process.execPath, args, settings);
  return JSON.parse(stdout) as { closeMs: number; failure?: string; keys: string[] };
}

it('close() erases the keys of an expired map from the disk', async () => {
  const delays = fc.integer({ min: 5, max: 50 });
  const histories = fc.array(fc.integer({ min: 1, max: 3000 }), { minLength: 1, maxLength: 3 });
  let checkedCount = 0;
  const erases = fc.asyncProperty(delays, histories, async (syncMs, bursts) => {
    const { closeMs, ...outcome } = await runApp(syncMs, bursts);
    if (closeMs >= WAIT_MS) return;
    expect(outcome).toEqual({ keys: [] });
    checkedCount++;
  });
  await fc.assert(erases, { numRuns: runs(4, 40), endOnFailure: true });
  expect(checkedCount).toBeGreaterThan(0);
}, 300_000);

it.each([
  ['fails', 'fails'],
  ['stalls', 3_600_000],
] as const)(
  'close() succeeds and releases the directory if the compaction %s',
  async (_, sync) => {
    const { failure, keys } = await runApp(sync, [1]);
    expect({ failure, keys }).toEqual({ failure: undefined, keys: ['secret-0-0'] });
  },
  30_000,
);

/** Ends a node's input during the compaction, and returns its log and how long it took to exit. */
async function runOnStdin() {
  const bin = buildOnce(join(import.meta.dirname, 'secrets.mjs'));
  const dataDir = mkdtempSync(join(root, 'data-'));
  const node = new NodeProcess(['--data-dir', dataDir], getEnv(80), bin);
  await node.ask({ type: 'init', node_id: 'n0', node_ids: ['n0'] });
  await node.ask({ type: 'put', keys: ['hidden-key'] });
  await waitUntil(() => node.stderr.includes('Compaction 1'));
  const endingAt = performance.now();
  node.child.stdin.end();
  expect(await node.exit()).toEqual({ code: 0, signal: null });
  const exitMs = performance.now() - endingAt;
  return { exitMs, log: readFileSync(join(dataDir, 'n0', 'log'), 'latin1') };
}

it('a node on stdin erases the keys of an expired map before it exits', async () => {
  let run = await runOnStdin();
  for (let retry = 0; retry < 10 && run.exitMs >= WAIT_MS; retry++) run = await runOnStdin();
  expect(run.log).not.toContain('hidden-key');
}, 120_000);
