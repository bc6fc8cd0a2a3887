import { createHash } from 'node:crypto';

/** A longer key could exceed PostgreSQL's size limit for index entries. */
const MAX_KEY_LENGTH = 400;

/** Returns the key unchanged if PostgreSQL can store and index it, and otherwise `sha256:` and a digest. */
export function toRowKey(key: string): string {
  const isPlain = key.length <= MAX_KEY_LENGTH && !/^sha256:|\p{Surrogate}/u.test(key);
  if (isPlain && !key.includes('\0')) return key;
  return `sha256:${createHash('sha256').update(key, 'utf16le').digest('hex')}`;
}
