import http from 'node:http';
import https from 'node:https';
import { urlToHttpOptions } from 'node:url';
import { memoizeByName } from '../../../node/wire/memoize-by-name.ts';
import { SHARDS_HEADER } from '../../../transport/http/shards-header.ts';

export interface HttpRequest {
  method?: string;
  headers?: Record<string, string>;
  body?: string;
  timeoutMs: number;
  signal?: AbortSignal | undefined;
}

export interface HttpResponse {
  status: number;
  text: string;
  /** The value of `SHARDS_HEADER`. */
  shards?: string | undefined;
}

const parseUrl = memoizeByName((url) => urlToHttpOptions(new URL(url)));

/**
 * Sends an HTTP request with `node:http` or `node:https`, because `fetch` uses about eight times as
 * much CPU time.
 */
export function sendByHttp(
  url: string,
  { method, headers, body, timeoutMs, signal }: HttpRequest,
): Promise<HttpResponse> {
  const { protocol, hostname: host, port, path, auth } = parseUrl(url);
  const { request } = protocol === 'https:' ? https : http;
  // Node.js copies the options several times for each request, so pass only the necessary ones.
  const options: http.RequestOptions = { protocol, host, port, path, method, headers };
  if (auth) options.auth = auth;
  if (signal) options.signal = signal;
  return new Promise((resolve, reject) => {
    const outgoing = request(options, (response) => {
      const { statusCode: status = 0 } = response;
      const shards = response.headers[SHARDS_HEADER] as string | undefined;
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', reject);
      response.on('end', () => resolve({ status, shards, text: Buffer.concat(chunks).toString() }));
    });
    const onTimeout = () =>
      outgoing.destroy(new Error(`timed out after ${Math.round(timeoutMs)} ms`));
    const timer = setTimeout(onTimeout, timeoutMs);
    outgoing.on('close', () => clearTimeout(timer));
    outgoing.on('error', reject).end(body);
  });
}
