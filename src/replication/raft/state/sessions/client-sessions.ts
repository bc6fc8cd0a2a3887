import { type Json, RpcError } from 'maelstate';
import { VersionedMap } from '../../../collections/versioned-map.ts';
import { formatExpiry, parseGeneration, withEviction } from './session-generations.ts';

/*
 * Client sessions, which make retries idempotent even when a retry goes to a different node. A
 * client numbers its requests and reports the lowest number that is still outstanding. The
 * replicated state caches the replies from that number on. See RIFL: Lee et al., "Implementing
 * Linearizability at Large Scale and Low Latency" (SOSP 2015).
 */

/** Identifies a client request, so that it is applied at most once regardless of retries. */
export interface ClientRequest {
  id: string;
  msgId: number;
  /**
   * The lowest message ID that the client is still waiting for. Replies with lower IDs can be
   * discarded.
   */
  firstIncomplete: number;
  /**
   * Milliseconds since the first attempt. Set only on a retry whose earlier attempt may have been
   * applied.
   */
  repeatedAfterMs?: number | undefined;
}

/** A cached reply: either the reply's fields (`parts`) or an error. */
type SavedReply = { parts: Json } | { code: number; text: string };

type ReplyRecord = readonly [msgId: number, reply: SavedReply];

/** The cached replies for one client. */
export interface ClientSession {
  firstIncomplete: number;
  replies: ReplyRecord[];
  /**
   * Time of the last eviction before this session was created. That eviction may have removed an
   * earlier session of the same client.
   */
  forgottenAt?: number;
}

/**
 * The sessions of the clients that wrote most recently, in two generations. When `recent` is full,
 * it replaces `earlier`, whose sessions are evicted.
 */
export interface ClientSessions {
  recent: VersionedMap<string, ClientSession>;
  earlier: VersionedMap<string, ClientSession>;
  /** Cluster time of the last eviction, or 0 if there hasn't been one. */
  forgottenAt: number;
}

export interface ClientSessionsJson {
  recent: [string, ClientSession][];
  earlier: [string, ClientSession][];
  forgottenAt?: number;
}

/**
 * Maximum sessions per generation. A session is evicted only after at least this many other clients
 * have written.
 */
const MAX_SESSIONS_PER_GENERATION = 5_000;

/** Maximum number of outstanding requests, and therefore cached replies, per client. */
const MAX_REPLIES = 10_000;

/** A rejected request doesn't grow the state, so the state limit doesn't bound its cached reply. */
const MAX_CACHED_ERROR_LENGTH = 1000;

/** The first half of a character that a cut has split. */
const SPLIT_CHARACTER = /[\uD800-\uDBFF]$/;

/** Copies the text, because a slice would keep the whole string in memory. */
const clipErrorText = (text: string): string =>
  text.length > MAX_CACHED_ERROR_LENGTH
    ? JSON.parse(
        JSON.stringify(`${text.slice(0, MAX_CACHED_ERROR_LENGTH).replace(SPLIT_CHARACTER, '')}…`),
      )
    : text;

/**
 * Assumed upper bound on the time from sending a request to appending it to the log, in
 * milliseconds. Only a client without a generation, in an older entry, depends on it. See `session-generations.ts`.
 */
const MAX_TRANSIT_MS = 10_000;

export const emptyClientSessions: ClientSessions = {
  recent: VersionedMap.of(),
  earlier: VersionedMap.of(),
  forgottenAt: 0,
};

export function deserializeClientSessions({
  recent,
  earlier,
  forgottenAt = 0,
}: ClientSessionsJson): ClientSessions {
  return { recent: VersionedMap.of(recent), earlier: VersionedMap.of(earlier), forgottenAt };
}

const findSession = ({ recent, earlier }: ClientSessions, id: string) =>
  recent.get(id) ?? earlier.get(id);

/**
 * Returns an error if a retried request may have been applied in a session that has since been
 * evicted.
 */
function checkEvictedSession(
  { forgottenAt = 0 }: Pick<ClientSession, 'forgottenAt'>,
  { id, msgId, repeatedAfterMs }: ClientRequest,
  now: number,
  hasGenerations: boolean,
): RpcError | undefined {
  if (repeatedAfterMs === undefined || forgottenAt <= now - repeatedAfterMs - MAX_TRANSIT_MS) {
    return undefined;
  }
  // A later generation is from before a restore, so it can have had another session.
  if (hasGenerations && Math.ceil(forgottenAt) === parseGeneration(id)) return undefined;
  const text = `The session of client ${id} may have been evicted since it first sent request ${msgId}`;
  return new RpcError(
    'timeout',
    `${text}, so the outcome is unknown. Check the current state before you send the request again.`,
  );
}

/**
 * Returns an error if a client has no session, and its generation has ended. That is final, so a node
 * can report it even if its state is outdated.
 */
export function checkGeneration(
  clients: ClientSessions,
  { id }: ClientRequest,
  now: number,
): RpcError | undefined {
  const { forgottenAt } = clients;
  if (forgottenAt === 0 || findSession(clients, id) || !(parseGeneration(id) < forgottenAt))
    return undefined;
  const ageMs = Math.max(0, Math.floor(now - forgottenAt));
  const eviction = { generation: Math.ceil(forgottenAt), ageMs };
  const expired = parseGeneration(id);
  return withEviction(new RpcError('timeout', formatExpiry(expired, eviction)), expired, eviction);
}

/**
 * Checks whether a request is a duplicate. Returns the cached reply if it was already applied, an
 * error if it must not be applied, or `undefined` if it is new.
 *
 * @param now Cluster time of the entry being applied.
 * @param hasGenerations Whether the cluster's engine version has generations.
 */
export function findCachedReply(
  clients: ClientSessions,
  request: ClientRequest,
  now: number,
  hasGenerations = false,
): object | undefined {
  const { id, msgId } = request;
  const session = findSession(clients, id);
  if (!session) {
    const expiry = hasGenerations ? checkGeneration(clients, request, now) : undefined;
    return expiry ?? checkEvictedSession(clients, request, now, hasGenerations);
  }
  const cached = session.replies.find(([replyId]) => replyId === msgId)?.[1];
  if (cached)
    return 'parts' in cached ? (cached.parts as object) : new RpcError(cached.code, cached.text);
  if (msgId < session.firstIncomplete) {
    return new RpcError(
      'timeout',
      `Request ${msgId} is stale: client ${id} already reported that it is no longer waiting for the reply`,
    );
  }
  const rejection = checkEvictedSession(session, request, now, hasGenerations);
  if (rejection) return rejection;
  if (
    session.replies.length < MAX_REPLIES ||
    getOutstandingReplies(session, request.firstIncomplete).length < MAX_REPLIES
  ) {
    return undefined;
  }
  return new RpcError(
    'timeout',
    `Client ${id} already has ${MAX_REPLIES} outstanding requests. Send fewer requests concurrently.`,
  );
}

function getOutstandingReplies({ replies }: ClientSession, firstIncomplete: number): ReplyRecord[] {
  return replies.filter(([replyId]) => replyId >= firstIncomplete);
}

/**
 * Caches the reply to a request, and discards the replies that the client no longer needs. Returns
 * the updated sessions.
 *
 * @param now Cluster time of the entry being applied.
 * @param mutableSessions Sessions that no other version of the state shares, which are updated in
 *   place. New sessions are added to this set.
 */
export function cacheReply(
  clients: ClientSessions,
  { id, msgId, firstIncomplete }: ClientRequest,
  reply: object,
  now: number,
  mutableSessions = new Set<ClientSession>(),
): ClientSessions {
  const { recent, earlier, forgottenAt } = clients;
  const session = recent.get(id);
  const client =
    session && mutableSessions.has(session)
      ? session
      : copyOrCreateSession(findSession(clients, id), forgottenAt);
  if (firstIncomplete > client.firstIncomplete) {
    client.firstIncomplete = firstIncomplete;
    client.replies = getOutstandingReplies(client, firstIncomplete);
  }
  const saved: SavedReply =
    reply instanceof RpcError
      ? { code: reply.code, text: clipErrorText(reply.message) }
      : { parts: reply as Json };
  client.replies.push([msgId, saved]);
  if (client === session) return clients;
  mutableSessions.add(client);
  if (session || recent.size < MAX_SESSIONS_PER_GENERATION)
    return { recent: recent.set(id, client), earlier, forgottenAt };
  return {
    recent: VersionedMap.of([[id, client]]),
    earlier: recent,
    forgottenAt: earlier.size > 0 ? now : forgottenAt,
  };
}

/** Returns a mutable copy of a session, or a new session if `client` is `undefined`. */
function copyOrCreateSession(
  client: ClientSession | undefined,
  forgottenAt: number,
): ClientSession {
  if (client) return { ...client, replies: [...client.replies] };
  return { firstIncomplete: 0, replies: [], ...(forgottenAt > 0 && { forgottenAt }) };
}
