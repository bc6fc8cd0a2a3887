import type { AnyStateMachine } from 'xstate';
import type { MachineModule } from '../../api/machine-module.ts';
import type { MachineChange } from './machine-change.ts';
import type { Charts, Version } from '../../store/charts.ts';
import { getMachineOutline, type MachineOutline } from '../outline/machine-outline.ts';
import { withPreviousNames, RenameChain } from './renames.ts';
import { memoize } from '../../../node/wire/memoize.ts';

const serializeOutline = memoize((outline: MachineOutline) => JSON.stringify(outline));

/**
 * Serializes a machine's outline and its `renamed` map, which together identify a version in the
 * replicated state.
 */
export function serializeMachineVersion(
  machine: AnyStateMachine,
  { renamed = {} }: MachineModule = {},
): Version {
  const chart = serializeOutline(getMachineOutline(machine));
  return { chart, renamed: Object.keys(renamed).length > 0 ? JSON.stringify(renamed) : '' };
}

/** Returns whether a serialized machine version is the currently registered version. */
export const isCurrentMachineVersion = ({ current, all }: Charts, { chart, renamed }: Version) =>
  all[current]?.chart === chart && all[current].renamed === renamed;

/**
 * A JSON reviver for actors that predate all outlines. The first outline doesn't say which events
 * their machine handled.
 */
const omitEvents = (key: string, value: unknown) =>
  key === 'events' && Array.isArray(value) ? undefined : value;

const getCachedChanges = memoize<Charts, Map<number, MachineChange>>(() => new Map());

/**
 * Returns the change from the registered version `number` to the current machine, or `undefined` if
 * that version is current.
 */
export function getMachineChange(
  number = 0,
  machine: AnyStateMachine,
  module: MachineModule | undefined,
  charts: Charts = {
    current: 1,
    all: { 1: { ...serializeMachineVersion(machine, module), after: 0 } },
  },
): MachineChange | undefined {
  const { current, all } = charts;
  if (number === current) return undefined;
  const changes = getCachedChanges(charts);
  const cached = changes.get(number);
  if (cached) return cached;
  // An actor without a version number uses the oldest registered outline, with that version's
  // renames undone.
  const [first] = Object.keys(all);
  const { chart = '', renamed = '' } = all[number || Number(first)] ?? {};
  const old = JSON.parse(chart, number === 0 ? omitEvents : undefined) as MachineOutline;
  const change: MachineChange = {
    old: number === 0 && renamed !== '' ? withPreviousNames(old, JSON.parse(renamed)) : old,
    next: getMachineOutline(machine),
    oldPrefix: '',
    nextPrefix: '',
    renames: RenameChain.between(charts, number, current),
  };
  changes.set(number, change);
  return change;
}
