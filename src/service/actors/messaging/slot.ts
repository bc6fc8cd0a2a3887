import { hash } from 'node:crypto';

/** Every actor ID belongs to one slot, and a shard consists of whole slots. */
export const SLOT_COUNT = 16;

/** Returns the low four bits of the first byte of the ID's SHA-256 digest. Stored data depends on this. */
export const getSlot = (id: string): number => Number.parseInt(hash('sha256', id).charAt(1), 16);
