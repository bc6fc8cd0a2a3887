/**
 * Headers that carry the client ID and the request's sequence number, which nodes use to
 * deduplicate retries.
 */
export const CLIENT_HEADER = 'maelstate-client';
export const NUMBER_HEADER = 'maelstate-request';
