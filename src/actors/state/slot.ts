import { hash } from 'node:crypto';
import { toRowKey } from './row-key.ts';

/** Every actor ID belongs to one slot, and a shard consists of whole slots. */
export const SLOT_COUNT = 16;

/** Returns the low four bits of the first byte of the SHA-256 digest of the ID's row key. Stored data depends on this. */
export const getSlot = (id: string): number =>
  Number.parseInt(hash('sha256', toRowKey(id)).charAt(1), 16);
