import type { ReplicatedService } from '../service.ts';
import { findLostValue } from './lossy-values.ts';

/** @throws TypeError if `previous` skips a version, or a snapshot can't restore `initial`. */
export function checkStrictDefinition(service: ReplicatedService): void {
  for (let later = service; later.previous; later = later.previous) {
    const expected = later.version - 1;
    if (later.previous.version === expected) continue;
    throw new TypeError(
      `strictData: \`previous\` skips version ${expected}. Add that version's module to the chain. If it was never deployed, add a copy of version ${later.previous.version} with that number.`,
    );
  }
  // Earlier versions are exempt, so that a migration can remove such a value.
  const lost = findLostValue(service, service.initial);
  if (!lost) return;
  throw new TypeError(
    `strictData: A snapshot can't restore the ${lost} in \`initial\`. Use JSON or a top-level VersionedMap, or convert the value in \`save\` and \`restore\`.`,
  );
}
