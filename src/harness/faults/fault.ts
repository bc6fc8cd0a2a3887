import { type Static, type TObject, type TSchema, Type } from 'typebox';
import { toCanonicalJson } from '../../node/wire/json/canonical-json.ts';
import type { FaultDefinition } from './fault-definition.ts';
import { clockFault } from './kinds/clock.ts';
import { duplicateFault } from './kinds/duplicate.ts';
import { fullDiskFault } from './kinds/full-disk.ts';
import { killFault } from './kinds/kill.ts';
import { lossFault } from './kinds/loss.ts';
import { oneWayFault } from './kinds/one-way.ts';
import { partitionFault } from './kinds/partition.ts';
import { pauseFault } from './kinds/pause.ts';
import { reorderFault } from './kinds/reorder.ts';
import { servicePauseFault } from './kinds/service-pause.ts';
import { serviceSlowFault } from './kinds/service-slow.ts';
import { slowDiskFault } from './kinds/slow-disk.ts';
import { slowFault } from './kinds/slow.ts';

/**
 * All kinds of faults. Network faults affect only messages between nodes. Clients are never
 * partitioned, and services have separate faults. The order determines each kind's random numbers.
 */
const definitions = [
  partitionFault,
  oneWayFault,
  lossFault,
  duplicateFault,
  reorderFault,
  slowFault,
  pauseFault,
  killFault,
  servicePauseFault,
  serviceSlowFault,
  slowDiskFault,
  fullDiskFault,
  clockFault,
];

type Definitions = (typeof definitions)[number];

/** The name of a kind of fault that the nemesis can inject, such as `partition` or `kill`. */
export type FaultKind = Definitions['kind'];

type FaultFromDefinition<D> = D extends {
  kind: infer K;
  parts: infer P extends Record<string, TSchema>;
}
  ? { kind: K; from: number; to: number } & Static<TObject<P>>
  : never;

/**
 * A scheduled fault and its parameters. It is active between `from` and `to`, in seconds since the
 * workload started.
 */
export type Fault = FaultFromDefinition<Definitions>;

/** The `Fault` variant for kind `K`. */
export type FaultOfKind<K extends FaultKind> = Extract<Fault, { kind: K }>;

export const faultKinds = definitions.map(({ kind }) => kind);

const definitionsByKind = new Map<string, FaultDefinition>(
  definitions.map((definition) => [definition.kind, definition as unknown as FaultDefinition]),
);

export function getFaultDefinition(kind: FaultKind): FaultDefinition {
  return definitionsByKind.get(kind) as FaultDefinition;
}

/**
 * Sorts faults into an order that depends only on their contents. The nemesis sets its timers in
 * this order, so a fault ends before a later one starts at the same time.
 */
export function sortFaults(faults: readonly Fault[]): Fault[] {
  return faults.toSorted(
    (a, b) =>
      a.from - b.from ||
      faultKinds.indexOf(a.kind) - faultKinds.indexOf(b.kind) ||
      a.to - b.to ||
      (toCanonicalJson(a) < toCanonicalJson(b) ? -1 : 1),
  );
}

type UnionToIntersection<U> = (U extends unknown ? (member: U) => void : never) extends (
  intersection: infer I,
) => void
  ? I
  : never;

/** The schemas of the severity options for all kinds of faults, keyed by option name. */
export const faultOptions: UnionToIntersection<Definitions['options']> = Object.assign(
  {},
  ...definitions.map(({ options }) => options),
);

/**
 * Returns the kind of fault that a test option configures, or `undefined` if it isn't a fault
 * option.
 */
export function findFaultKindForOption(name: string): FaultKind | undefined {
  return faultKinds.find((kind) => name in getFaultDefinition(kind).options);
}

const seconds = Type.Number({ minimum: 0 });

/** Returns the JSON Schema of a fault in a saved schedule. */
export function createFaultSchema(kind: FaultKind): TSchema {
  return Type.Object(
    { kind: Type.Literal(kind), from: seconds, to: seconds, ...getFaultDefinition(kind).parts },
    { additionalProperties: false },
  );
}

/** Formats a fault's parameters for display, such as `nodes n0 n1, delay 500 ms`. */
export function describeFault({ kind, from: _from, to: _to, ...parameters }: Fault): string {
  const { describe } = getFaultDefinition(kind);
  if (describe) return describe(parameters);
  return Object.entries(parameters)
    .map(([name, value]) =>
      Array.isArray(value)
        ? `${name} ${value.join(' ')}`
        : `${name} ${value}`.replace(/Ms (.*)/, ' $1 ms'),
    )
    .join(', ');
}
