import type { EndpointId } from '../../../node/wire/message.ts';
import { createLinKv } from './lin-kv.ts';
import { createLinTso } from './lin-tso.ts';
import { createLwwKv } from './lww-kv.ts';
import { createSeqKv } from './seq-kv.ts';
import type { MaelstromServiceFactory } from './service.ts';

/** The factory for each built-in Maelstrom service, keyed by endpoint ID. */
export const maelstromServices: Record<EndpointId, MaelstromServiceFactory> = {
  'lin-kv': createLinKv,
  'seq-kv': createSeqKv,
  'lww-kv': createLwwKv,
  'lin-tso': createLinTso,
};

export const serviceNames = Object.keys(maelstromServices);

/**
 * Returns whether an endpoint is a built-in Maelstrom service. Partitions don't affect services.
 */
export function isService(id: EndpointId): boolean {
  return serviceNames.includes(id);
}
