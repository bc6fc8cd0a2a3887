import http from 'node:http';
import https from 'node:https';
import type { PagedBackup } from '../../../actors/backup/paged-backup.ts';
import { decodePages } from '../../../actors/backup/backup-pages.ts';
import { SERVICE_PORT } from '../../../service/client/service-port.ts';
import { parseJson } from '../../../node/wire/json/exact-json.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import { escapeControlCharacters } from '../../../node/wire/escape-control-characters.ts';
import { createUnavailableError } from './unavailable.ts';
import { takeStart } from '../../../node/wire/quote.ts';

const UNAVAILABLE = 503;
const UNAUTHORIZED = 401;
const FORBIDDEN = 403;
/** The responses of a reverse proxy whose service is down. */
const PROXY_FAILURES = new Set([502, 503, 504]);

/** How long a node may send nothing, in milliseconds. */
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
export async function fetchFromNode(page: 'status', location: ServiceLocation): Promise<unknown> {
  return (await fetchPage(page, location))?.reply;
}

/** Like `fetchFromNode`. If the backup has pages, the caller must read or close them. */
export async function fetchBackupFromNode(
  location: ServiceLocation,
): Promise<PagedBackup | undefined> {
  const result = await fetchPage('backup', location);
  return result && { ...(result.reply as PagedBackup), pages: result.pages };
}

async function fetchPage(page: keyof typeof expectedFields, { address }: ServiceLocation) {
  // An embedded service is mounted under a path.
  const url = new URL(page, addressWithToken(address).replace(/\/*$/, '/'));
  const { origin, host, pathname } = url;
  const response = await sendRequest(url).catch((error) => {
    throw createUnavailableError(`Cannot connect to ${origin}: ${error.message || error.code}`);
  });
  const { statusCode: status = 0 } = response;
  const { json: text, pages } = await decodePages(readBody(response, origin));
  const reply = parseObject(text);
  if (status === UNAUTHORIZED && 'type' in reply) {
    throw new UsageError(
      `Missing or invalid token for ${origin}. Set MAELSTATE_TOKEN, or pass --address http://:TOKEN@${host}`,
    );
  }
  if (expectedFields[page] in reply) return { reply, pages };
  response.destroy();
  if (status === UNAVAILABLE && 'problem' in reply) {
    // A Raft follower also sends `leader`, and the caller explains that case.
    if ('leader' in reply) return undefined;
    throw createUnavailableError(escapeControlCharacters(String(reply.problem)));
  }
  if (status === UNAVAILABLE && 'text' in reply)
    throw createUnavailableError(
      escapeControlCharacters(`${origin} is unavailable. ${reply.text}`),
    );
  if (status === FORBIDDEN && 'text' in reply)
    throw new UsageError(
      escapeControlCharacters(`HTTP 403 from ${origin}${pathname}: ${reply.text}`),
    );
  if (PROXY_FAILURES.has(status))
    throw createUnavailableError(`${origin} is unavailable (HTTP ${status})`);
  throw new UsageError(
    `Unexpected HTTP ${status} response from ${origin}${pathname}: ${escapeControlCharacters(takeStart(text, 80).trim())}\n` +
      'Check --address. For a service embedded in an application, include its path: http://localhost:3000/orders',
  );
}

function sendRequest(url: URL): Promise<http.IncomingMessage> {
  const { get } = url.protocol === 'https:' ? https : http;
  return new Promise((resolve, reject) => {
    const request = get(url, { timeout: FETCH_TIMEOUT_MS }, resolve).on('error', reject);
    request.on('timeout', () =>
      request.destroy(new Error(`timed out after ${FETCH_TIMEOUT_MS} ms`)),
    );
  });
}

async function* readBody(response: http.IncomingMessage, origin: string): AsyncGenerator<Buffer> {
  try {
    yield* response;
  } catch (error) {
    throw createUnavailableError(
      `The response from ${origin} was interrupted (${(error as Error).message}). Check the service's log, and run this command again.`,
    );
  }
}

/** Parses a JSON object. Returns an empty object for invalid JSON, such as a login page. */
function parseObject(text: string): object {
  try {
    return Object(parseJson(text)); // A node may send stored exact numbers as numbers.
  } catch {
    return {};
  }
}
