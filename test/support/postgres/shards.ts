import { expect } from '@jest/globals';
import { eventually } from '../wait-until.ts';
import { getShardIndex } from '../../../src/actors/postgres/tables/layout.ts';
import { call } from './call.ts';

export const getStatus = async (service: any) => (await call(service, 'GET', '/status')).body;

/** Waits until every process sees these numbers of shards per process. */
export const expectShares = (services: any[], shares: number[]) =>
  eventually(async () => {
    const reports = await Promise.all(services.map(getStatus));
    for (const { service } of reports) {
      const counts = reports.map(
        ({ node }) => service.shards.filter((id: string) => id === node).length,
      );
      expect(counts.toSorted()).toEqual(shares);
    }
  });

/** Returns some actor IDs that belong to one shard. */
export const listIdsOfShard = (index: number, count: number) =>
  Array.from({ length: 100 }, (_, number) => `a${number}`).filter(
    (id) => getShardIndex(id, count) === index,
  ) as [string, string, string, ...string[]];
