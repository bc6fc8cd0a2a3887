import { afterAll, afterEach, beforeAll, beforeEach } from '@jest/globals';
import { serve, type Served, type ServeOptions } from 'maelstate/service';
import pg from 'pg';
import { PostgresServer } from './postgres-server.ts';

/** Starts a server for the enclosing `describe` block, and gives each test its own schema. */
export function usePostgres() {
  const cleanups: (() => unknown)[] = [];
  let schemaCount = 0;
  const fixture = {
    server: undefined as unknown as PostgresServer,
    schema: '',
    /** The log lines of all services in the current test. */
    logs: [] as string[],
    onCleanup: (cleanup: () => unknown) => void cleanups.push(cleanup),
    /** Runs SQL as the superuser. `@` stands for the schema. */
    query: (text: string, values?: unknown[]) =>
      fixture.server.query(text.replaceAll('@.', `${fixture.schema}.`), values),
    async start(source: object, options?: ServeOptions): Promise<any> {
      const service = await serve(source as never, {
        postgres: fixture.server.getUrl(),
        postgresSchema: fixture.schema,
        totalTimeoutMs: 30_000,
        log: (text) => fixture.logs.push(text),
        ...options,
      });
      cleanups.push(() => (service as Served).close());
      return service;
    },
    /** Runs SQL in a transaction that stays open. Returns a function that ends it. */
    async holdOpen(text: string): Promise<() => Promise<void>> {
      const client = new pg.Client(fixture.server.getUrl());
      await client.connect();
      await client.query(`BEGIN; ${text.replaceAll('@.', `${fixture.schema}.`)}`);
      cleanups.push(() => client.end());
      return () => client.end();
    },
  };
  beforeAll(async () => void (fixture.server = await PostgresServer.start()));
  beforeEach(() => void Object.assign(fixture, { schema: `s${++schemaCount}`, logs: [] }));
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
  });
  afterAll(() => fixture.server.stop());
  return fixture;
}
