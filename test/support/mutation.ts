import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A source mutation that replaces `find` with `put` in `file`. `find` must occur exactly once. */
export interface Mutation {
  feature: string;
  file: string;
  find: string;
  put: string;
}

/** Applies a mutation to the copy of the sources in `folder`. */
export function mutate(folder: string, { file, find, put }: Mutation): void {
  edit(join(folder, file), (text) => {
    if (text.split(find).length !== 2)
      throw new Error(`Expected exactly one occurrence in ${file} of: ${find}`);
    return text.replace(find, () => put);
  });
}

/** Rewrites a text file in place. */
export function edit(path: string, change: (text: string) => string): void {
  writeFileSync(path, change(readFileSync(path, 'utf8')));
}

const isNotTest = (file: string) => !file.endsWith('.test.ts');

/**
 * Copies `machines/` and the replication engines into `directory`, and makes the copied nodes import
 * the copied engines. An edit to an engine then takes effect without rebuilding the package. Test
 * files are not copied, because Jest would collect the copies.
 */
export function copyNodesWithEngines(directory: string): void {
  const root = join(import.meta.dirname, '../..');
  for (const path of ['machines', 'src/replication', 'src/node/wire']) {
    cpSync(join(root, path), join(directory, path), { recursive: true, filter: isNotTest });
    for (const file of readdirSync(join(root, path), { recursive: true, encoding: 'utf8' })) {
      if (!file.endsWith('.ts') || !isNotTest(file)) continue;
      edit(join(directory, path, file), (text) =>
        text.replaceAll(
          /'maelstate\/(gossip|raft)'/g,
          `'${directory}/src/replication/$1/index.ts'`,
        ),
      );
    }
  }
}
