import { expect, it } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { runs, some } from '../support/runs.ts';

const campaign = join(import.meta.dirname, '../campaigns/kill.mjs');

it.each(some(['broadcast', 'lin-kv', 'g-counter'], 2))(
  '%s neither loses nor duplicates acknowledged writes when its processes are killed',
  (node) => {
    const { status, stdout } = spawnSync(process.execPath, [campaign], {
      encoding: 'utf8',
      env: { ...process.env, KILL_RUNS: '1', KILL_SECONDS: String(runs(3, 10)), KILL_NODES: node },
    });
    expect(stdout).toMatch(/(?<!IN)VALID/);
    expect([status, stdout]).toEqual([0, expect.stringMatching(/effects {2}\d+ nodes? killed/)]);
  },
  120_000,
);
