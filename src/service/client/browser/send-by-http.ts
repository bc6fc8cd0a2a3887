import { SHARDS_HEADER } from '../../../transport/http/shards-header.ts';
import type { HttpRequest, HttpResponse } from '../transports/send-by-http.ts';

/** Sends an HTTP request with `fetch`. Replaces the Node.js implementation in browser builds. */
export async function sendByHttp(
  address: string,
  { timeoutMs, signal, headers, ...init }: HttpRequest,
): Promise<HttpResponse> {
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = setTimeout(abort, timeoutMs);
  signal?.addEventListener('abort', abort);
  const { url, login } = extractCredentials(address);
  try {
    const response = await fetch(url, {
      ...init,
      headers: { ...headers, ...login },
      signal: controller.signal,
    });
    const shards = response.headers.get(SHARDS_HEADER) ?? undefined;
    return { status: response.status, shards, text: await response.text() };
  } catch (error) {
    throw controller.signal.aborted
      ? new Error(`timed out after ${Math.round(timeoutMs)} ms`)
      : error;
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', abort);
  }
}

/**
 * Moves credentials from a URL such as `http://:TOKEN@HOST` to an `Authorization` header. Node.js
 * does this automatically, but `fetch` rejects such URLs.
 */
function extractCredentials(address: string): { url: string; login?: { authorization: string } } {
  if (!address.includes('@') || !URL.canParse(address)) return { url: address };
  const url = new URL(address);
  const { username, password } = url;
  if (username === '' && password === '') return { url: address };
  url.username = '';
  url.password = '';
  const credentials = btoa(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`);
  return { url: url.href, login: { authorization: `Basic ${credentials}` } };
}
