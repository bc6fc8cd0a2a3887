import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { connect } from 'maelstate/client';
import { generate } from '../../support/actors/arbitrary-values.ts';
import { ServiceProcess } from '../../support/nats/service-process.ts';
import { isThorough } from '../../support/runs.ts';
import { buildOnce } from '../../support/nodes/build-once.ts';

const file = buildOnce(join(import.meta.dirname, '../../support/actors/arbitrary-values.ts'));
const dataDir = mkdtempSync(join(tmpdir(), 'maelstate-values-'));
const seeds = Array.from({ length: isThorough ? 300 : 20 }, (_, index) => index + 1);
// This seed is an error that refers to one long string 20,000 times.
if (!isThorough) seeds.push(33);
let service: ServiceProcess | undefined;

afterAll(async () => {
  await service?.end();
  rmSync(dataDir, { recursive: true, force: true });
});

/** Kills the service if it is running, and starts it with a 256 MB heap. */
async function restart() {
  await service?.end();
  const env = { NODE_OPTIONS: '--max-old-space-size=256' };
  service = new ServiceProcess(file, ['--port', '0', '--data-dir', dataDir], env);
  return connect('values', { address: await service.address(), totalTimeoutMs: 60_000 });
}

const rejectionPattern = (path: string) =>
  new RegExp(`Cannot (persist|serialize) \\S*${path}|${path}\\S*( name\\S*)* exceeds a limit`);

test(
  'an arbitrary event, result, or rejection is preserved across a restart or rejected with its path',
  async () => {
    let client = await restart();
    const preserved: [id: string, seed: number][] = [];
    const counts = { unstorable: 0, huge: 0 };

    /** Returns the final state, or the message if the event was rejected. */
    const run = async (id: string, event: { type: string; seed: number; value?: unknown }) => {
      const rejection = await client.send(id, event).then(
        () => undefined,
        (error: Error) => error.message,
      );
      if (rejection !== undefined) return { state: 'refused', stored: rejection };
      for (; ; await delay(5)) {
        const { value, tags, context, error } = await client.get(id);
        if (error !== undefined) return { state: 'failed', stored: error };
        if (tags) return { state: value, stored: (context as { value: unknown }).value };
      }
    };

    for (const seed of seeds) {
      const { value, isUnstorable, isHuge } = generate(seed);
      counts.unstorable += Number(isUnstorable);
      counts.huge += Number(isHuge);
      expect([seed, (await run(`use-${seed}`, { type: 'use', seed })).state]).toEqual([
        seed,
        'used',
      ]);

      for (const type of ['put', 'resolve', 'reject']) {
        const id = `${type}-${seed}`;
        const { state, stored } = await run(id, { type, seed, ...(type === 'put' && { value }) });
        // Cycles can multiply the expanded size of an event, so only the service knows whether it fits.
        const isRejected = isUnstorable || (type === 'put' && (isHuge || state === 'refused'));
        const message = expect.stringMatching(
          rejectionPattern(type === 'put' ? 'event\\.value' : 'context\\.value'),
        );
        const expected = isRejected
          ? { stored: message }
          : { state: type === 'reject' ? 'caught' : 'stored' };
        expect({ id, state, stored }).toMatchObject({ id, ...expected });
        if (!isRejected) preserved.push([id, seed]);
      }
    }
    await client.close();

    client = await restart();
    for (const [id, seed] of preserved) {
      const { context } = await client.send(id, { type: 'compare', seed });
      expect([id, (context as { difference: string }).difference]).toEqual([id, 'none']);
    }
    await client.close();
    expect(Math.min(counts.unstorable, counts.huge)).toBeGreaterThan(0);
    expect(preserved.filter(([id]) => id.startsWith('put')).length).toBeGreaterThan(
      seeds.length / 2,
    );
  },
  isThorough ? 1_200_000 : 180_000,
);
