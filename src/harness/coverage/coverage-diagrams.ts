import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Chart } from '../../node/statechart/chart.ts';
import { writeText } from '../utils/text-file.ts';
import { nameCharts } from './coverage.ts';

const DIRECTORY = 'coverage';

/** The file name starts with the machine's position, which keeps the order and makes it unique. */
const FILE_NAME = /^(\d+)-(.*)\.svg$/;

/** Replaces the diagrams in a folder's `coverage` directory, and returns their paths. */
export async function writeCoverageDiagrams(
  folder: string,
  charts: readonly Chart[],
): Promise<string[]> {
  // Imported lazily because the layout engine is large.
  const { toCoverageSvg } = await import('../../diagram/formats/svg.ts');
  for (const { path } of listDiagrams(folder)) rmSync(path);
  const paths: string[] = [];
  for (const [name, chart] of nameCharts(charts)) {
    const file = `${paths.length + 1}-${name.replaceAll(/[^\p{L}\p{N}_-]/gu, '').slice(0, 50)}.svg`;
    paths.push(join(folder, DIRECTORY, file));
    writeText(paths.at(-1)!, await toCoverageSvg(chart));
  }
  return paths;
}

/** Reads the diagrams of a run. A run without `--coverage` has none. */
export function readCoverageDiagrams(folder: string): { name: string; svg: string }[] {
  return listDiagrams(folder).map(({ name, path }) => ({ name, svg: readFileSync(path, 'utf8') }));
}

function listDiagrams(folder: string): { name: string; path: string }[] {
  const directory = join(folder, DIRECTORY);
  return (existsSync(directory) ? readdirSync(directory) : [])
    .flatMap((file) => {
      const [, position, name = ''] = FILE_NAME.exec(file) ?? [];
      return position ? { position: Number(position), name, path: join(directory, file) } : [];
    })
    .toSorted((a, b) => a.position - b.position);
}
