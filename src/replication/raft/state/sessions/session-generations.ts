/*
 * A client's ID ends with a generation: the cluster time of the latest eviction of sessions that the
 * client knows, or 0. Such an ID can open a session only until the next eviction. It therefore
 * never has a second session, and no attempt applies twice, however late it arrives.
 *
 * Clients load this module in browsers too, so it imports nothing from the engine.
 */

import { getDetailsField, withDetails } from '../../../../node/wire/error-details.ts';

export const formatGenerationSuffix = (generation: number): string => `--generation-${generation}`;

/** Returns the generation in a client's ID, or `NaN` if it has none. */
export const parseGeneration = (id: string): number => Number(/--generation-(\d+)$/.exec(id)?.[1]);

/** The latest eviction of sessions. */
export interface Eviction {
  generation: number;
  ageMs: number;
}

/** Returns the text of the error for an ID that can't open a session. The last release sends and reads only this text. */
export const formatExpiry = (expiredGeneration: number, { generation, ageMs }: Eviction): string =>
  `The client has no session from generation ${expiredGeneration}, so the outcome of an earlier attempt is unknown. Generation ${generation} started ${ageMs} ms ago.`;

/** Attaches an eviction to the error for an ID that can't open a session. */
export const withEviction = <E extends Error>(
  error: E,
  expiredGeneration: number,
  { generation, ageMs }: Eviction,
): E => withDetails(error, { expired_generation: expiredGeneration, generation, age_ms: ageMs });

/** Returns the eviction that an error reports, or `undefined` for any other error, even one about another generation. */
export function getEviction(expiredGeneration: number, error: Error): Eviction | undefined {
  const { details } = getDetailsField(error);
  if (!details) return parseExpiry(expiredGeneration, error.message);
  if (details['expired_generation'] !== expiredGeneration) return undefined;
  return { generation: Number(details['generation']), ageMs: Number(details['age_ms']) };
}

function parseExpiry(expiredGeneration: number, text: string): Eviction | undefined {
  const [, generation, ageMs] = /Generation (\d+) started (\d+) ms ago\.$/.exec(text) ?? [];
  const eviction = { generation: Number(generation), ageMs: Number(ageMs) };
  return text === formatExpiry(expiredGeneration, eviction) ? eviction : undefined;
}
