import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, jest, test } from '@jest/globals';
import type { ServeOptions } from 'maelstate/service';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { some } from '../../support/runs.ts';
import type * as subjects from './activities.ts';
import type { Growth } from './find-growth.ts';
import { NODE_FLAGS } from './measure-process.ts';

type SubjectName = keyof typeof subjects;

const TIMEOUT_MS = 600_000;
jest.setTimeout(TIMEOUT_MS);

const directory = mkdtempSync(join(tmpdir(), 'retention-'));
afterAll(() => rmSync(directory, { recursive: true }));

const onDisk = () => ({ dataDir: mkdtempSync(join(directory, 'data-')) });

/** Runs a subject in its own process, and returns the activities that keep using more of a resource. */
async function findLeaks(subject: SubjectName, options: ServeOptions) {
  const script = [join(import.meta.dirname, 'run-subject.ts'), subject, JSON.stringify(options)];
  const args = [...NODE_FLAGS, '--import', 'maelstate/typescript', ...script];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: TIMEOUT_MS });
  const results: { name: string; growth: Growth }[] = JSON.parse(stdout);
  expect(results).not.toEqual([]);
  return results.filter(({ growth }) => Object.keys(growth).length > 0);
}

test('the measurement finds an injected leak of each resource', async () => {
  const [leak] = await findLeaks('injectedLeak', onDisk());
  expect(Object.keys(leak?.growth ?? {})).toEqual(['heapBytes', 'handles', 'storedBytes']);
});

test.each(some<SubjectName>(['actors', 'clients', 'fastNode', 'xstateNode', 'restarts'], 1))(
  'repeating the activities of %s retains nothing',
  async (subject) => {
    expect(await findLeaks(subject, { ...onDisk(), keptEntries: 1 })).toEqual([]);
  },
);

describeOnNats('on NATS', () => {
  const rows: [SubjectName, ServeOptions][] = [
    ['gossip', {}],
    ['expiry', {}],
    ['raft', { keptEntries: 1 }],
  ];
  test.each(some(rows, 1))(
    'repeating the activities of %s retains nothing',
    async (subject, options) => {
      const server = await NatsServer.start();
      try {
        expect(await findLeaks(subject, { ...onDisk(), ...options, nats: server.url })).toEqual([]);
      } finally {
        await server.stop();
      }
    },
  );
});

describeOnPostgres('on PostgreSQL', () => {
  const postgres = usePostgres();
  const rows: [SubjectName, ServeOptions][] = [
    ['actors', { cacheSize: 1, shards: 2 }],
    ['actors', { cacheSize: 1 }],
    ['restarts', {}],
  ];
  test.each(some(rows, 1))(
    'repeating the activities of %s with %j retains nothing',
    async (subject, options) => {
      const database = { postgres: postgres.server.getUrl(), postgresSchema: postgres.schema };
      expect(await findLeaks(subject, { ...database, ...options })).toEqual([]);
    },
  );
});
