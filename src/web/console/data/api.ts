import { useEffect, useState } from 'preact/hooks';
import { CLIENT_HEADER, NUMBER_HEADER } from '../../../actors/http/console-data.ts';

/** Minimum delay between polls, in milliseconds. */
const MIN_POLL_INTERVAL_MS = 1000;
/**
 * The delay after a poll is at least this multiple of its duration, which limits the load on a slow
 * server.
 */
const POLL_BACKOFF_FACTOR = 20;

/**
 * The latest result of polling the server. After a failed poll, `value` is the last successful
 * response.
 */
export interface PollResult<T> {
  value: T | undefined;
  /** The error message, if the last poll failed. */
  problem?: string;
  /**
   * True if the last poll failed because the server rejected the request, as opposed to being
   * unavailable.
   */
  isRejected?: boolean;
  /** The server's time when it responded, in milliseconds since the Unix epoch. */
  at: number;
}

/**
 * The base URL of the service, which also serves this page. It omits credentials, because `fetch`
 * rejects URLs that contain them.
 */
const baseUrl = location.origin + location.pathname.replace(/\/+$/, '');

/** Returns the URL of an actor, or of the machine's actor collection if `id` is omitted. */
export function buildActorUrl(name: string, id?: string): string {
  const path = id === undefined ? '' : `/${encodeURIComponent(id)}`;
  return `${baseUrl}/${encodeURIComponent(name)}${path}`;
}

/**
 * The server rejected a request with a 4xx status. Any other error means that the server is
 * unavailable or unreachable.
 */
export class RequestRejectedError extends Error {}

/**
 * Fetches a JSON response and the server's time.
 *
 * @throws RequestRejectedError if the server rejects the request, or Error if the server is
 *   unavailable.
 */
export async function fetchServiceJson<T>(
  address: string,
  init?: RequestInit,
): Promise<PollResult<T> & { value: T }> {
  const response = await fetch(address, init).catch(() => {
    throw new Error('Cannot reach the service. Check that it is running.');
  });
  const value = await response.json().catch(() => {
    throw new Error(
      `The service returned a response that is not JSON (${response.status} ${response.statusText})`,
    );
  });
  if (response.status >= 500) throw new Error(value.text);
  if (!response.ok) throw new RequestRejectedError(value.text);
  return { value, at: Date.parse(response.headers.get('date') ?? '') || Date.now() };
}

/**
 * Sends a request that modifies an actor. It includes an idempotency key, because browsers may
 * resend a request when the connection drops.
 *
 * @throws Error if the server rejects the request or is unavailable.
 */
export async function sendActorMutation<T>(address: string, init: RequestInit): Promise<T> {
  const key = `${Date.now()}-${Math.random()}`;
  const headers = { ...init.headers, 'idempotency-key': key };
  return (await fetchServiceJson<T>(address, { ...init, headers })).value;
}

const clientId = `console-${Math.random().toString(36).slice(2)}`;
let requestCount = 0;

/**
 * Sends a request that has no REST route by posting it to `/<type>`, as the client library does.
 *
 * @throws Error if the server rejects the request or is unavailable.
 */
export function postServiceRequest<T>(
  type: string,
  body: object,
): Promise<PollResult<T> & { value: T }> {
  const headers = { [CLIENT_HEADER]: clientId, [NUMBER_HEADER]: String(++requestCount) };
  return fetchServiceJson(`${baseUrl}/${type}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
}

/**
 * Fetches a response body as text.
 *
 * @throws Error if the request fails or the status is not 2xx.
 */
export async function fetchServiceText(address: string): Promise<string> {
  const response = await fetch(address);
  if (!response.ok) throw new Error(response.statusText);
  return response.text();
}

/**
 * Polls a URL while the page is visible. Polling is disabled if the URL is `undefined`. Call
 * `refresh` to poll immediately.
 */
export function usePolling<T>(
  address: string | undefined,
  load: (address: string) => Promise<PollResult<T>> = fetchServiceJson<T>,
): [latest: PollResult<T> | undefined, refresh: () => void] {
  const [latest, setLatest] = useState<(PollResult<T> & { address: string }) | undefined>(
    undefined,
  );
  const [refreshCount, setRefreshCount] = useState(0);
  useEffect(() => {
    if (address === undefined) return undefined;
    let timer: ReturnType<typeof setTimeout>;
    let isCanceled = false;
    const poll = async () => {
      const startedAt = performance.now();
      try {
        const result = document.hidden ? undefined : await load(address);
        if (result && !isCanceled) setLatest({ ...result, address });
      } catch (error) {
        if (isCanceled) return;
        const { message: problem } = error as Error;
        const isRejected = error instanceof RequestRejectedError;
        const emptyResult: PollResult<T> = { value: undefined, at: Date.now() };
        const failure: Partial<PollResult<T>> = { problem, isRejected };
        setLatest((previous) => ({
          ...(previous?.address === address ? previous : emptyResult),
          ...failure,
          address,
        }));
      }
      if (isCanceled) return;
      timer = setTimeout(
        poll,
        Math.max(MIN_POLL_INTERVAL_MS, POLL_BACKOFF_FACTOR * (performance.now() - startedAt)),
      );
    };
    void poll();
    return () => {
      isCanceled = true;
      clearTimeout(timer);
    };
  }, [address, refreshCount]);
  return [
    latest?.address === address ? latest : undefined,
    () => setRefreshCount(refreshCount + 1),
  ];
}

/** Interval between checks for a new version of the machine, in milliseconds. */
const VERSION_CHECK_INTERVAL_MS = 5000;

/**
 * Reloads the page when its ETag changes, which happens when a new version of the machine is
 * deployed. Returns a function that stops checking.
 */
export function reloadOnNewMachineVersion(): () => void {
  let loadedEtag: string | null = null;
  const checkVersion = async () => {
    const options = { method: 'HEAD', headers: { accept: 'text/html' } };
    const currentEtag = await fetch(baseUrl, options).then(
      ({ headers }) => headers.get('etag'),
      () => null, // the server is down or still starting
    );
    if (loadedEtag !== null && currentEtag !== null && currentEtag !== loadedEtag)
      location.reload();
    loadedEtag = currentEtag ?? loadedEtag;
  };
  void checkVersion();
  const timer = setInterval(checkVersion, VERSION_CHECK_INTERVAL_MS);
  return () => clearInterval(timer);
}
