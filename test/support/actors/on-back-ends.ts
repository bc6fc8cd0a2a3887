import { afterEach, beforeEach, describe } from '@jest/globals';
import { serve, type Served } from 'maelstate/service';
import { describeOnPostgres } from '../postgres/describe-on-postgres.ts';
import { usePostgres } from '../postgres/postgres-fixture.ts';

export interface BackEnd {
  /** Serves a machine or its module until the end of the test. */
  start(source: object): Promise<any>;
  /** The log lines of the current test. */
  logs: string[];
}

/** Declares the same tests for Raft, for PostgreSQL, and for PostgreSQL with shards. */
export function onBackEnds(declareTests: (backEnd: BackEnd) => void): void {
  describe('on Raft', () => {
    const running: Served[] = [];
    const backEnd: BackEnd = {
      logs: [],
      async start(source) {
        const log = (text: string) => backEnd.logs.push(text);
        running.push((await serve(source as never, { log, totalTimeoutMs: 30_000 })) as Served);
        return running.at(-1);
      },
    };
    beforeEach(() => void (backEnd.logs = []));
    afterEach(() => Promise.all(running.splice(0).map((service) => service.close())));
    declareTests(backEnd);
  });
  describeOnPostgres('on PostgreSQL', () => {
    const postgres = usePostgres();
    describe.each([
      ['without shards', {}],
      ['with shards', { shards: 2 }],
    ])('%s', (_, options) => {
      declareTests({
        start: (source) => postgres.start(source, options),
        get logs() {
          return postgres.logs;
        },
      });
    });
  });
}
