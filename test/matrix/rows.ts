import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { View } from 'maelstate';
import type { VerifiedCluster } from 'maelstate/testing';
import { runs } from '../support/runs.ts';
import { type Feature, view } from './features/feature.ts';
import { features } from './features/index.ts';

export const root = join(import.meta.dirname, '../..');

/** A correct node, and how to test it. */
export interface Row extends Pick<Feature, 'group' | 'options' | 'bounds'> {
  name: string;
  node: VerifiedCluster['node'];
  view?: View<never>;
  /** The name of a built-in workload, or the path of a custom one. */
  workload: string;
  nodeCount: number;
  /** Flags for the test with real processes. */
  load?: { timeLimit?: number; rate?: number; consistencyModels?: string };
  /** The module of an example node. */
  file?: string;
  createBuggyNode?: () => VerifiedCluster['node'];
}

// A test is valid only if each kind of operation succeeds, which takes an election and some luck.
const onRaft = {
  load: { timeLimit: 3, rate: 50 },
  bounds: { links: 'stubborn', nodeCount: runs(1, 2) },
} as const;

/** Overrides by example. By default, an example and its workload have the same name. */
const exampleSettings: Record<string, Partial<Row>> = {
  'acked-broadcast': { workload: 'broadcast', group: '`rpc`, disks, options, `fast`' },
  actors: { ...onRaft, workload: join(root, 'test/matrix/workloads/actor-store.ts') },
  'awaited-requests': { workload: 'g-counter', group: "Maelstrom's services" },
  'delta-gossip': { workload: 'broadcast' },
  disk: { workload: 'g-set', nodeCount: 1 },
  flags: { workload: join(root, 'test/matrix/workloads/flags.ts') },
  kafka: { ...onRaft, group: 'The `kafka` workload' },
  later: { workload: 'echo' },
  'lin-kv': { ...onRaft, bounds: { links: 'stubborn' } },
  locks: { ...onRaft, workload: join(root, 'test/examples/job-locks/workload.ts') },
  'named-action': { workload: 'echo' },
  options: { workload: 'echo' },
  promise: { workload: 'echo', group: features.promise?.group },
  relay: { workload: 'echo' },
  'shared-counter': { workload: 'g-counter', group: "Maelstrom's services" },
  'simple-gossip': { workload: 'broadcast' },
  'txn-list-append': onRaft,
  'txn-rw-register': { load: { consistencyModels: 'read-committed' } },
};

async function loadExample(file: string): Promise<Row[]> {
  const module = await import(file);
  const name = basename(file, '.ts');
  const { bounds, nodeCount = 2, ...settings } = exampleSettings[name] ?? {};
  const row = {
    name: `machines/${name}`,
    group: 'Statecharts',
    workload: name,
    ...settings,
  };
  const loaded = { file, node: module.default, view: module.view, nodeCount };
  return module.default ? [{ ...row, ...loaded, bounds: { nodeCount, timers: 1, ...bounds } }] : [];
}

const exampleFiles = readdirSync(join(root, 'machines'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.ts') && !path.endsWith('.test.ts'))
  .map((path) => join(root, 'machines', path));

const examples: Row[] = [];
// Jest can't link modules concurrently.
for (const file of exampleFiles.toSorted()) examples.push(...(await loadExample(file)));

/** Every node in `machines/`, followed by a node for each feature. */
export const rows: Row[] = [
  ...examples,
  ...Object.entries(features).map(([name, { create, bounds, ...feature }]) => ({
    ...feature,
    name,
    node: create(false),
    createBuggyNode: () => create(true),
    view,
    workload: 'echo',
    nodeCount: 2,
    bounds: { nodeCount: 1, ...bounds },
  })),
];

const page = readFileSync(join(root, 'docs/reference/tool-support.md'), 'utf8');
const [firstTable = ''] = /(^\|.*\n)+/m.exec(page) ?? [];
const [[, ...tools] = [], , ...tableRows] = firstTable
  .trimEnd()
  .split('\n')
  .map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );

/** The manual's table: the columns, and the cells of each row. */
export const supportTable = {
  tools,
  cells: new Map(tableRows.map(([label = '', ...cells]) => [label, cells])),
};

/** Whether a tool accepts the example of a feature, by the text of its cell. */
const cellMeanings = new Map([
  ['Yes', true],
  ['Real', true],
  ['Shared', true],
  ['From a file', true],
  ['No', false],
  ['Unreliable', false],
]);

/** Returns whether a tool supports a node, according to the manual. */
export function isSupported({ group }: Row, tool: string): boolean {
  if (tool === 'Diagrams') return true;
  const isAccepted = cellMeanings.get(supportTable.cells.get(group)?.[tools.indexOf(tool)] ?? '');
  if (isAccepted === undefined) throw new Error(`The table has no cell for ${group}, ${tool}`);
  return isAccepted;
}
