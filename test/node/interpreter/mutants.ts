import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as XState from 'xstate';
import { edit, mutate, type Mutation } from '../../support/mutation.ts';
import type { MachineTransform } from './compare-interpreters.ts';

const sources = join(import.meta.dirname, '../../../src/node');
const mutants = join(import.meta.dirname, '.mutants', String(process.pid));
const xstate = dirname(fileURLToPath(import.meta.resolve('xstate')));

/**
 * Applies a mutation to a copy of the interpreter and returns the copy's `fast` function. Disables
 * the compatibility check, which could otherwise detect the mutation and fall back to XState.
 */
export async function loadMutant(mutation: Mutation): Promise<MachineTransform> {
  const directory = copyModule(mutation.feature);
  mutate(join(directory, 'fast'), mutation);
  writeFileSync(
    join(directory, 'fast/compatibility-check.ts'),
    'export const isXStateCompatible = () => true;',
  );
  return (await load<{ fast: MachineTransform }>(join(directory, 'fast/fast.ts'))).fast;
}

/** Loads a patched copy of XState, and an unmodified copy of the interpreter that imports it. */
export async function patchXState(
  name: string,
  patch: (text: string) => string,
  build: 'production' | 'development' = 'production',
) {
  const directory = copyModule(name);
  const suffix = build === 'development' ? '.development.esm.js' : '.esm.js';
  const entry = join(directory, `patched/xstate${suffix}`);
  mkdirSync(dirname(entry));
  writeFileSync(join(directory, 'patched/package.json'), '{"type": "module"}');
  const files = readdirSync(xstate).filter(
    (file) => file.endsWith(suffix) && file.includes('.development') === (build === 'development'),
  );
  const contents = files.map((file) => readFileSync(join(xstate, file), 'utf8'));
  if (contents.every((text) => patch(text) === text))
    throw new Error(`The patch "${name}" did not change XState's source`);
  files.forEach((file, index) =>
    writeFileSync(join(directory, 'patched', file), patch(contents[index] as string)),
  );
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.ts')) continue;
    edit(join(directory, file), (text) => text.replaceAll("from 'xstate'", `from '${entry}'`));
  }
  return {
    xstate: await load<typeof XState>(entry),
    module: await load<typeof import('../../../src/node/interpreter/fast.ts')>(
      join(directory, 'fast/fast.ts'),
    ),
  };
}

export function removeMutants(): void {
  rmSync(mutants, { recursive: true, force: true });
}

function copyModule(name: string): string {
  const directory = join(mutants, name.replaceAll(/\W+/g, '-'));
  cpSync(join(sources, 'interpreter'), join(directory, 'fast'), { recursive: true });
  for (const dependency of ['statechart', 'xstate', 'wire/memoize.ts'])
    cpSync(join(sources, dependency), join(directory, dependency), { recursive: true });
  return directory;
}

function load<T>(path: string): Promise<T> {
  return import(pathToFileURL(path).href) as Promise<T>;
}
