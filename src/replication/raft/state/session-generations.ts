/*
 * A client's ID can end with a generation: the cluster time of the latest eviction of sessions that the
 * client knows, or 0. Such an ID can open a session only until the next eviction. It therefore
 * never has a second session, and no attempt applies twice, however late it arrives.
 *
 * Clients load this module in browsers too, so it has no imports.
 */

export const formatGenerationSuffix = (generation: number): string => `--generation-${generation}`;

/** Returns the generation in a client's ID, or `NaN` if it has none. */
export const parseGeneration = (id: string): number => Number(/--generation-(\d+)$/.exec(id)?.[1]);

/** The latest eviction of sessions. */
export interface Eviction {
  generation: number;
  ageMs: number;
}

/** Returns the text of the error for an ID that can't open a session. Clients parse it. */
export const formatExpiry = (expiredGeneration: number, { generation, ageMs }: Eviction): string =>
  `The client has no session from generation ${expiredGeneration}, so the outcome of an earlier attempt is unknown. Generation ${generation} started ${ageMs} ms ago.`;

/** Reverses `formatExpiry`. Returns `undefined` for any other text, even one about another generation. */
export function parseExpiry(expiredGeneration: number, text: string): Eviction | undefined {
  const [, generation, ageMs] = /Generation (\d+) started (\d+) ms ago\.$/.exec(text) ?? [];
  const eviction = { generation: Number(generation), ageMs: Number(ageMs) };
  return text === formatExpiry(expiredGeneration, eviction) ? eviction : undefined;
}
