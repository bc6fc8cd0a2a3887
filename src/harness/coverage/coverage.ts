import {
  type Chart,
  type CoverageMark,
  flattenChartStates,
  formatReactionLabel,
  getChartTransitions,
} from '../../node/statechart/chart.ts';
import { createUniqueName } from '../../diagram/collect-machines.ts';
import { formatCountedNoun } from '../utils/format.ts';

/** The parts of a node's machine and its child machines that no node reached. */
export interface Coverage {
  /** The number of states in all machines, excluding their roots and history states. */
  states: number;
  /** The number of transitions in all machines. */
  transitions: number;
  /** The states that no node entered. `machine` is the machine's ID, and `state` a path such as `a.b`. */
  unreachedStates: { machine: string; state: string }[];
  /** The transitions that no node took. `state` is the path of the source, which is empty for the root. */
  unreachedTransitions: {
    machine: string;
    state: string;
    /** The event type, or a label such as `always` or `after 100 ms`. */
    trigger: string;
    guard: string | undefined;
    actions: string[];
    targets: string[];
  }[];
}

/** The label of the summary row. */
export const COVERAGE_LABEL = 'coverage';

/** The maximum number of unreached parts that a summary lists. */
const MAX_LISTED = 12;

/**
 * Combines the charts that have the same structure, such as the charts of different nodes or runs. A part
 * stays marked only if it is unreached in all of them.
 */
export function mergeCoverage(charts: readonly Chart[]): Chart[] {
  const merged = new Map<string, Chart>();
  for (const chart of charts) {
    const key = getStructureKey(chart);
    const target = merged.get(key) ?? (JSON.parse(JSON.stringify(chart)) as Chart);
    merged.set(key, target);
    const parts = listParts(chart);
    for (const [index, part] of listParts(target).entries())
      if (!parts[index]!.isUnreached) delete part.isUnreached;
  }
  return [...merged.values()];
}

/** Omits delays, which each node can choose for itself, and what `provide` can change. */
function getStructureKey(chart: Chart): string {
  const text = JSON.stringify(chart, (key, value) =>
    key === 'isUnreached' || key === 'spawns' ? undefined : value,
  );
  return text.replaceAll(/"trigger":"after [\d.]+(?: ms)?"/g, '');
}

function listParts({ root, edges }: Chart): CoverageMark[] {
  const states = flattenChartStates(root);
  return [...states, ...states.flatMap(({ reactions }) => reactions), ...edges];
}

/** Returns charts by the ID of their machine. Duplicate IDs get a suffix, as in `diagram`. */
export function nameCharts(charts: readonly Chart[]): Map<string, Chart> {
  const named = new Map<string, Chart>();
  for (const chart of charts) named.set(createUniqueName(named, chart.root.key), chart);
  return named;
}

/** Counts the parts of marked charts, and lists the unreached ones. */
export function summarizeCoverage(charts: readonly Chart[]): Coverage {
  const coverage: Coverage = {
    states: 0,
    transitions: 0,
    unreachedStates: [],
    unreachedTransitions: [],
  };
  for (const [machine, chart] of nameCharts(charts)) {
    const arrows = getChartTransitions(chart);
    for (const { path: state, history, isUnreached, reactions } of flattenChartStates(chart.root)) {
      if (history) continue;
      if (state !== '') coverage.states++;
      if (state !== '' && isUnreached) coverage.unreachedStates.push({ machine, state });
      const transitions = [
        ...reactions.map((first) => ({ first, targets: [] })),
        ...arrows.filter(({ source }) => source === state),
      ];
      coverage.transitions += transitions.length;
      for (const { first, targets } of transitions.filter((item) => item.first.isUnreached)) {
        const { trigger, guard, actions } = first;
        coverage.unreachedTransitions.push({ machine, state, trigger, guard, actions, targets });
      }
    }
  }
  return coverage;
}

/** Formats the summary row. It omits the transitions of a state that it lists as never entered. */
export function formatCoverageRow(charts: readonly Chart[]): [string, string] {
  const { states, transitions, unreachedStates, unreachedTransitions } = summarizeCoverage(charts);
  const name = ({ machine, state }: Coverage['unreachedStates'][number]) =>
    state === '' ? machine : `${machine}.${state}`;
  const neverEntered = unreachedStates.map(name);
  const lines = [
    ...neverEntered.map((state) => `never entered: ${state}`),
    ...unreachedTransitions
      .filter((transition) => !neverEntered.includes(name(transition)))
      .map((transition) => {
        const arrow = transition.targets.length > 0 ? ` → ${transition.targets.join(', ')}` : '';
        return `never taken in ${name(transition)}: ${formatReactionLabel(transition)}${arrow}`;
      }),
  ];
  const counts = [
    `${states - unreachedStates.length} of ${formatCountedNoun(states, 'state')}`,
    `${transitions - unreachedTransitions.length} of ${formatCountedNoun(transitions, 'transition')}`,
  ];
  const more = lines.length > MAX_LISTED ? [`and ${lines.length - MAX_LISTED} more`] : [];
  return [
    COVERAGE_LABEL,
    [counts.join(' and '), ...lines.slice(0, MAX_LISTED), ...more].join('\n'),
  ];
}
