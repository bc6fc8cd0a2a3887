/** The response header that lists the shards that the process owns and the number of shards, such as `0,2/4`. */
export const SHARDS_HEADER = 'maelstate-shards';
