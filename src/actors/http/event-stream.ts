import { isRpcError } from '../../node/api/rpc-error.ts';
import { stringifyExact } from '../../node/wire/json/exact-json.ts';
import { escapeControlCharacters } from '../../node/wire/escape-control-characters.ts';

/** Idle time after which a keep-alive comment is sent, because proxies close idle connections. */
const MAX_SILENCE_MS = 15_000;

const HEADERS = {
  'content-type': 'text/event-stream',
  /** Without `no-transform`, compression middleware buffers events. */
  'cache-control': 'no-store, no-transform',
  /** Stops nginx from buffering events. */
  'x-accel-buffering': 'no',
};

/** A server-sent event. A client that reconnects sends the last `id` as `Last-Event-ID`. */
export interface ServerSentEvent {
  id: number;
  data: object;
}

/**
 * Responds with a stream of server-sent events. An empty batch means that nothing changed.
 *
 * @throws Error if fetching the first batch fails with an error that isn't transient.
 */
export async function sendEvents(events: AsyncGenerator<ServerSentEvent[]>): Promise<Response> {
  const first = await events.next().catch((error: Error) => {
    if (!isRpcError(error, 'temporarily-unavailable') && !isRpcError(error, 'timeout')) throw error;
    return error;
  });
  // EventSource reconnects when a stream ends, but not after an error status such as 503.
  if (first instanceof Error) return new Response(formatErrorComment(first), { headers: HEADERS });
  // Status 204 tells EventSource not to reconnect.
  if (first.done) return new Response(null, { status: 204 });
  return new Response(ReadableStream.from(encodeEvents(first.value, events)), { headers: HEADERS });
}

async function* encodeEvents(
  first: ServerSentEvent[],
  remaining: AsyncIterable<ServerSentEvent[]>,
) {
  const encoder = new TextEncoder();
  yield encoder.encode(first.map(formatEvent).join(''));
  let lastSentAt = performance.now();
  try {
    for await (const events of remaining) {
      if (events.length === 0 && performance.now() - lastSentAt < MAX_SILENCE_MS) continue;
      yield encoder.encode(events.map(formatEvent).join('') || ':\n\n');
      lastSentAt = performance.now();
    }
  } catch (error) {
    yield encoder.encode(formatErrorComment(error as Error));
  }
}

const formatEvent = ({ id, data }: ServerSentEvent) =>
  `id: ${id}\ndata: ${escapeControlCharacters(stringifyExact(data))}\n\n`;

/** Formats an error as an SSE comment, which curl shows and EventSource ignores. */
const formatErrorComment = ({ message }: Error) => `: ${escapeControlCharacters(message)}\n\n`;
