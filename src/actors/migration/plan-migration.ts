import { getErrorMessage } from '../masking/describe-error.ts';
import type { ReplicatedActorsState } from '../state/stored-state.ts';
import type { Delivery } from '../store/deliveries.ts';
import { isResumable, type PersistedActor } from '../state/persisted-actor.ts';
import {
  migrateActor,
  type MigratedActor,
  type MigrationTarget,
  prepareActorRetry,
} from './migrate.ts';
import { createInertHost } from '../system/effects/side-effects.ts';
import { ActorSystem } from '../system/actor-system.ts';
import { assertNoLostActions } from './discards.ts';
import { listSteps } from './steps/step-table.ts';
import { type MachineChange, MigrationMismatchError } from './versions/machine-change.ts';
import { migrateSentEventType, renameDeliveredEvent } from './snapshot/pending-events.ts';
import { formatAdvice } from './snapshot/advice.ts';
import { getMachineChange } from './versions/versions.ts';

/** A group of actors with the same migration outcome. */
export interface OutcomeGroup {
  /** A description of the outcome. */
  what: string;
  count: number;
  /** The ID of one actor in the group. */
  example: string;
}

/**
 * The result of a migration dry run: how a new machine version would affect the existing actors.
 */
export interface MigrationPlan {
  /** The number of actors evaluated. They are active, can be retried, or have actions to finish. */
  living: number;
  /** The number of actors that would continue without entering a new state. */
  unchanged: number;
  /** Actors that would enter new states, grouped by those states. */
  enters: OutcomeGroup[];
  /** Actors whose migration would be blocked, grouped by the reason and the suggested fix. */
  waits: OutcomeGroup[];
  /**
   * Actors for which new invocations or timers in an active state would not start, grouped by the
   * names of those invocations and timers.
   */
  skips: OutcomeGroup[];
  /** Actors that need or skip a migration step, grouped by its name. */
  steps?: OutcomeGroup[];
  /** Actors whose edited inline code only its position identifies, grouped by each pair of names. */
  byPosition?: OutcomeGroup[];
  /** Actors with an invocation that restarts with an input from older code, grouped by its name. */
  staleInputs?: OutcomeGroup[];
  /** Actors that would lose something, such as an unfinished action, grouped by its description. */
  discards?: OutcomeGroup[];
  /** Queued deliveries to actors of this machine that the new version would reject. The example is a sender. */
  rejects?: OutcomeGroup[];
}

/**
 * Dry-runs the migration for every active actor and queued delivery. Failed actors are evaluated from their pre-failure
 * snapshot, which is where a retry would resume.
 *
 * @param runningChart the number of the machine version that the service runs now
 */
export function planMigration(
  version: MigrationTarget,
  { actors, sent }: Pick<ReplicatedActorsState, 'actors' | 'sent'>,
  runningChart?: number,
): MigrationPlan {
  const plan: MigrationPlan = { living: 0, unchanged: 0, enters: [], waits: [], skips: [] };
  const add = (groups: OutcomeGroup[], outcome: string, example: string) => {
    const existing = groups.find((group) => group.what === outcome);
    if (existing) existing.count++;
    else groups.push({ what: outcome, count: 1, example });
  };
  for (const [id, actor] of actors.entries()) {
    const resumable = actor.status === 'error' ? actor.before : actor;
    if (!resumable || !isResumable(resumable)) continue;
    plan.living++;
    const discards = new Set<string>();
    const onDiscard = (description: string) => void discards.add(description);
    const outcome = predictOutcome(id, actor, { ...version, onDiscard });
    const { enters = [], skips = [], byPosition, staleInputs, waits } = outcome;
    if (waits !== undefined) add(plan.waits, waits, id);
    else if (enters.length > 0) add(plan.enters, enters.join(', '), id);
    else plan.unchanged++;
    if (skips.length > 0) add(plan.skips, skips.join(', '), id);
    for (const step of describeSteps(resumable, outcome.steps, listSteps(version.module) ?? []))
      add((plan.steps ??= []), step, id);
    for (const pair of new Set(byPosition)) add((plan.byPosition ??= []), pair, id);
    for (const name of new Set(staleInputs)) add((plan.staleInputs ??= []), name, id);
    for (const description of discards) add((plan.discards ??= []), description, id);
  }
  const change = getMachineChange(runningChart, version.machine, version.module, version.charts);
  for (const [id, deliveries] of sent.entries()) {
    for (const delivery of deliveries) {
      const reason = change && getRejectionReason(delivery, version, change);
      if (reason !== undefined) add((plan.rejects ??= []), reason, id);
    }
  }
  return plan;
}

/** Names the steps that ran, and the steps that the actor only counts as having. */
function describeSteps(actor: PersistedActor, ran: MigratedActor['steps'], all: readonly string[]) {
  const names = ran?.map(({ name }) => name) ?? [];
  const skipped =
    ran && !actor.steps ? all.filter((key) => !names.includes(`migrate[${key}]`)) : [];
  const describe = (key: string) =>
    `migrate[${key}] is skipped, because the actor already reached version ${key}`;
  return [...skipped.map(describe), ...names];
}

/** Returns why the new version would not process a queued delivery that the running version handles. */
function getRejectionReason(
  { type, to, problem }: Delivery,
  { name, machine, module }: MigrationTarget,
  change: MachineChange,
): string | undefined {
  if (problem !== undefined || to.machine !== name) return undefined;
  if (renameDeliveredEvent(type, to, machine, module?.renamed) !== type) return undefined;
  const newType = migrateSentEventType(type, to, change);
  if (newType instanceof MigrationMismatchError) {
    return `The new version doesn't handle "${type}". ${formatAdvice(newType, module, change)}`;
  }
  if (newType === type) return undefined;
  return `renamed doesn't apply to queued "${type}" events while the new version still handles that type. Deploy after they are delivered.`;
}

/** Migrates and restores an actor as the service would, but enters no state and runs no side effect. */
function predictOutcome(
  id: string,
  actor: PersistedActor,
  version: MigrationTarget,
): Partial<MigratedActor> & { waits?: string } {
  try {
    const next = actor.before ? prepareActorRetry(actor, version) : migrateActor(actor, version);
    const { machine } = version;
    const { lostTaskIds } = ActorSystem.restore(createInertHost(id, machine), next.persistedActor);
    assertNoLostActions(machine, actor.before ?? actor, lostTaskIds);
    return next;
  } catch (error) {
    return { waits: getErrorMessage(error) };
  }
}
