import { sendByHttp } from '../../../service/client/transports/send-by-http.ts';
import { SERVICE_PORT } from '../../../service/service-port.ts';
import { parseExact } from '../../../node/wire/exact-json.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import { escapeControlCharacters } from '../../../node/wire/escape-control-characters.ts';

const UNAVAILABLE = 503;
const UNAUTHORIZED = 401;

/** How long a node may take to send its backup, in milliseconds. */
const FETCH_TIMEOUT_MS = 300_000;

/** How to reach a service: through NATS or over HTTP. */
export interface ServiceLocation {
  nats?: string;
  cluster: string;
  address?: string;
}

/**
 * Returns the HTTP address of a service, with the token from `MAELSTATE_TOKEN` as its password.
 * Credentials in the address take precedence over the environment variable.
 */
export function addressWithToken(address = `http://127.0.0.1:${SERVICE_PORT}`): string {
  const token = process.env['MAELSTATE_TOKEN']?.trimEnd();
  const url = new URL(address);
  if (!token || url.username !== '' || url.password !== '') return address;
  url.password = encodeURIComponent(token);
  return url.href;
}

/** Fields that prove that a page was served by a node, and not by another program. */
const expectedFields = { status: 'node', backup: 'kind' };

/**
 * Fetches a JSON endpoint from a node. Returns `undefined` if the node is temporarily unavailable.
 *
 * @throws UsageError if the connection or authentication fails, or the server is not a maelstate
 *   service
 */
export async function fetchFromNode(
  page: keyof typeof expectedFields,
  { address }: ServiceLocation,
): Promise<unknown> {
  // An embedded service is mounted under a path.
  const url = new URL(page, addressWithToken(address).replace(/\/*$/, '/'));
  const { origin, host, pathname } = url;
  const { status, text } = await sendByHttp(url.href, { timeoutMs: FETCH_TIMEOUT_MS }).catch(
    (error) => {
      throw new UsageError(`Cannot connect to ${origin}: ${error.message || error.code}`);
    },
  );
  const reply = parseObject(text);
  if (status === UNAUTHORIZED && 'type' in reply) {
    throw new UsageError(
      `Missing or invalid token for ${origin}. Set MAELSTATE_TOKEN, or pass --address http://:TOKEN@${host}`,
    );
  }
  if (expectedFields[page] in reply) return reply;
  if (status === UNAVAILABLE && 'problem' in reply) return undefined;
  throw new UsageError(
    `Unexpected HTTP ${status} response from ${origin}${pathname}: ${escapeControlCharacters(text.slice(0, 80).trim())}\n` +
      'Check --address. For a service embedded in an application, include its path: http://localhost:3000/orders',
  );
}

/** Parses a JSON object. Returns an empty object for invalid JSON, such as a login page. */
function parseObject(text: string): object {
  try {
    return Object(parseExact(text));
  } catch {
    return {};
  }
}
