/** Whether tests run at full size, as in `npm run test:slow` and `npm run sheet`. */
export const isThorough = Boolean(process.env.THOROUGH ?? process.env.SHEET);

/**
 * Returns the number of cases to generate: `quick` in `npm test` and `thorough` in `npm run
 * test:slow`.
 */
export function runs(quick: number, thorough = 20 * quick): number {
  return isThorough ? thorough : quick;
}

/**
 * Returns the first `count` rows of an expensive test table, or all rows in `npm run test:slow`.
 */
export function some<T extends readonly unknown[] | [unknown]>(
  rows: readonly T[],
  count: number,
): readonly T[];
export function some<T>(rows: readonly T[], count: number): readonly T[];
export function some(rows: readonly unknown[], count: number): readonly unknown[] {
  return isThorough ? rows : rows.slice(0, count);
}
