import type { Served } from 'maelstate/service';

/** Sends one HTTP request, without the client's retries. */
export async function call(
  service: Served,
  method: string,
  path: string,
  body?: object,
  key?: string,
): Promise<{ status: number; body: any }> {
  const headers: Record<string, string> = key === undefined ? {} : { 'idempotency-key': key };
  const init = { method, headers, ...(body && { body: JSON.stringify(body) }) };
  const response = await service.fetch(new Request(`http://localhost${path}`, init), () => true);
  return { status: response.status, body: await response.json() };
}
