import type { Json } from 'maelstate';

/** A key's winning write. */
export interface Register {
  /** The JSON of the key. */
  key: string;
  /** Frozen, or `undefined` for a deleted key. Its register stays, so that an older write still loses. */
  value: Json | undefined;
  time: number;
  by: string;
  weight: number;
}

/** Registers as stored JSON. With an array for each field, they parse several times faster than entries. */
export interface RegisterBlock {
  keys: string[];
  /** A deleted key has `null` here, and its position in `deleted`. */
  values: Json[];
  deleted: number[];
  times: number[];
  /** Positions in `origins`. */
  by: number[];
  origins: string[];
  weights: number[];
}

/** A block ends at this weight, because it is serialized in one step. */
const BLOCK_WEIGHT = 500_000;

function toBlock(registers: readonly Register[]): RegisterBlock {
  const origins = [...new Set(registers.map(({ by }) => by))];
  const positions = new Map(origins.map((origin, position) => [origin, position]));
  return {
    keys: registers.map(({ key }) => key),
    values: registers.map(({ value }) => value ?? null),
    deleted: [...registers.keys()].filter((index) => registers[index]!.value === undefined),
    times: registers.map(({ time }) => time),
    by: registers.map(({ by }) => positions.get(by)!),
    origins,
    weights: registers.map(({ weight }) => weight),
  };
}

export function* toBlocks(registers: Iterable<Register>): Generator<RegisterBlock> {
  let [block, weight]: [Register[], number] = [[], 0];
  for (const register of registers) {
    block.push(register);
    if ((weight += register.weight) < BLOCK_WEIGHT) continue;
    yield toBlock(block);
    [block, weight] = [[], 0];
  }
  if (block.length > 0) yield toBlock(block);
}

/** Returns `undefined` if a block is damaged. */
export function fromBlocks(blocks: readonly unknown[]): Register[] | undefined {
  const registers: Register[] = [];
  for (const block of blocks) {
    const { keys, values, deleted, times, by, origins, weights } = Object(block) as RegisterBlock;
    const columns = [keys, values, deleted, times, by, origins, weights];
    if (!columns.every(Array.isArray) || values.length !== keys.length) return undefined;
    const isDeleted = new Set(deleted);
    for (let index = 0; index < keys.length; index++) {
      const register = {
        key: keys[index]!,
        value: isDeleted.has(index) ? undefined : values[index],
        time: times[index]!,
        by: origins[by[index]!]!,
        weight: weights[index]!,
      };
      if (typeof register.key !== 'string' || typeof register.by !== 'string') return undefined;
      if (!Number.isFinite(register.time) || !Number.isFinite(register.weight)) return undefined;
      registers.push(register);
    }
  }
  return registers;
}
