/**
 * Runs measurements in alternating order (A B C, C B A, and so on), so that drift in host speed and
 * cleanup after the previous measurement affect all of them equally.
 *
 * @template T
 * @param {Record<string, () => Promise<T>>} measurements Functions that each return one sample.
 * @param {number} rounds The number of samples per measurement.
 * @param {{ warmUp?: boolean }} [options] `warmUp` adds an uncounted first round. Default: `true`.
 * @returns {Promise<Record<string, T[]>>} The samples of each measurement, in round order.
 */
export async function alternate(measurements, rounds, { warmUp = true } = {}) {
  const measured = Object.fromEntries(Object.keys(measurements).map((name) => [name, []]));
  for (let round = warmUp ? 0 : 1; round <= rounds; round++) {
    const entries = Object.entries(measurements);
    for (const [name, measure] of round % 2 ? entries.toReversed() : entries) {
      const value = await measure();
      if (round > 0) measured[name].push(value);
    }
  }
  return measured;
}

export function median(numbers) {
  const sorted = numbers.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  return sorted.length % 2 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

/** Returns the median of the per-round ratios of two measurements. */
export function medianRatio(numerators, denominators) {
  return median(numerators.map((a, round) => a / denominators[round]));
}

/** Formats the median of the per-round ratios with their range, such as `0.79 (0.71–0.85)`. */
export function formatRatio(numerators, denominators) {
  const ratios = numerators.map((a, round) => a / denominators[round]);
  const [low, high] = [Math.min(...ratios), Math.max(...ratios)];
  return `${median(ratios).toFixed(2)} (${low.toFixed(2)}–${high.toFixed(2)})`;
}

/** Prints a table with the first column left-aligned and the other columns right-aligned. */
export function printTable(rows) {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)));
  for (const row of rows) {
    const cells = row.map((cell, column) =>
      column === 0 ? cell.padEnd(widths[column]) : cell.padStart(widths[column]),
    );
    process.stdout.write(`  ${cells.join('   ')}\n`);
  }
}
