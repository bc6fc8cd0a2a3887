import { isRpcError } from '../../../node/api/rpc-error.ts';
import { ServiceClient, type ClientOptions } from '../../../service/client/service-client.ts';
import { parseJson, stringifyExact } from '../../../node/wire/json/exact-json.ts';
import type { Body } from '../../../node/wire/message.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import { addressWithToken, type ServiceLocation } from './fetch-from-node.ts';
import { escapeControlCharacters } from '../../../node/wire/escape-control-characters.ts';

/** Exit codes for a rejected request and for an unknown outcome. */
const REJECTED_EXIT_CODE = 1;
const UNKNOWN_STATUS = 2;

/** The location of a service and the request timeout, in seconds. */
export interface RequestFlags extends ServiceLocation {
  timeout: number;
}

/**
 * Sends a request to a running service, prints the reply, and returns the exit code.
 *
 * @param fields the request's other fields, as a JSON object
 * @throws UsageError if `fields` is not a JSON object
 */
export async function runRequestCommand(
  type: string,
  fields: string,
  location: RequestFlags,
): Promise<number> {
  const body = toBody(type, fields);
  return withServiceClient(location, async (client) => {
    process.stdout.write(`${escapeControlCharacters(stringifyExact(await client.ask(body)))}\n`);
  });
}

/** Calls `useClient` with a connected client, prints any RPC error, and returns the exit code. */
export async function withServiceClient(
  { timeout, ...location }: RequestFlags,
  useClient: (client: ServiceClient) => Promise<void>,
): Promise<number> {
  const address = addressWithToken(location.address);
  const client = await ServiceClient.connect({ ...location, address, ...deriveTimeouts(timeout) });
  try {
    await useClient(client);
    return 0;
  } catch (error) {
    if (!isRpcError(error)) throw error;
    const outcome =
      error.isDefinite || error.reason === 'custom' ? '' : ' The request may have been applied.';
    process.stderr.write(`${error.reason}: ${escapeControlCharacters(error.message)}.${outcome}\n`);
    return outcome ? UNKNOWN_STATUS : REJECTED_EXIT_CODE;
  } finally {
    await client.close();
  }
}

/**
 * Derives a shorter per-attempt timeout from the total, so that the client can try several nodes.
 */
function deriveTimeouts(timeout: number): Pick<ClientOptions, 'timeoutMs' | 'totalTimeoutMs'> {
  const totalTimeoutMs = timeout * 1000;
  return { totalTimeoutMs, timeoutMs: Math.max(700, totalTimeoutMs / 5) };
}

function toBody(type: string, fields: string): Body {
  try {
    const value = parseJson(fields);
    if (typeof value === 'object' && value !== null && !Array.isArray(value))
      return { ...value, type };
  } catch {
    // Reported below.
  }
  throw new UsageError(
    `Invalid request fields: ${fields}. Expected a JSON object, such as '{"lock": "a", "owner": "me"}'`,
  );
}
