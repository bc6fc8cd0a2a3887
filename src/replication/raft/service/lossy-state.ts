import type { EndpointId } from 'maelstate';
import { createLossCheck, findLossyValues } from './lossy-values.ts';
import type { RaftStep } from '../steps/step.ts';

/**
 * Warns about the first value of each kind that a snapshot can't restore. It visits the whole
 * state, so it must run rarely.
 *
 * @returns Whether the state has such a value.
 */
export function reportLossyValues(
  step: RaftStep,
  service = step.service,
  state = step.state.applied.state,
): boolean {
  const pathsByKind = findLossyValues(service, state);
  for (const [kind, path] of pathsByKind) {
    const { size } = step.state;
    if (size.lossyPaths?.[kind]) continue;
    step.state.size = { ...size, lossyPaths: { ...size.lossyPaths, [kind]: path } };
    step.log(
      `A snapshot may not restore the ${kind} at ${path}. After the log is compacted, a restarted node can lose the value or get plain JSON. ` +
        'Use JSON or a top-level VersionedMap, or convert the value in `save` and `restore`. ' +
        'With `strictData`, a node keeps its log instead of losing a value, and rejects writes when the log is full.',
    );
  }
  return pathsByKind.size > 0;
}

/** Returns the predicate with which a state scan looks for lossy values of an unreported kind. */
export function createLossPredicate({ state, service }: RaftStep): (value: unknown) => boolean {
  const { lossyPaths } = state.size;
  const getLossyKind = createLossCheck(service, state.applied.state);
  return (value) => {
    const kind = getLossyKind(value);
    return kind !== undefined && !lossyPaths?.[kind];
  };
}

/** Even with `strictData`, a follower gets a lossy snapshot, or the cluster could lose its majority. */
export function reportLossySnapshot(step: RaftStep, follower: EndpointId): void {
  const { lossyPaths } = step.state.size;
  if (!lossyPaths || !step.latestService.strictData) return;
  step.warnOnce(
    `strictData: ${follower} needs a snapshot, which may not restore ${Object.values(lossyPaths).join(', ')}. If ${follower} loses a value, deploy \`save\` and \`restore\`, and then empty its disk.`,
  );
}
