import type { MachineModule } from '../../api/machine-module.ts';
import type { MachineChange, MigrationMismatchError } from '../versions/machine-change.ts';
import { RETAKEN, UNCONFIRMED } from '../versions/reused-names.ts';

const UNNAMED_NOTE =
  "Unnamed code also looks edited if another compiler built it, so plan can't predict an embedded service until that code has names.";
const REUSED_NOTE =
  "A deployment looked like the rollback of a rename. Add the entry to that deployment's module, without other changes. If it wasn't a rollback, map the name to itself. Only a migration step can undo a swap.";

// An entry with another value would also move the actors for which the name has its earlier meaning.
const formatRetakenAdvice = (name: string) =>
  `A version that was rolled back gave the name '${name}' to something else. Deploy that version again. To continue with the earlier meaning instead, add export const renamed = { '${name}': '${name}' } to the machine's module.`;

const quote = (name: string | null) => (name === null ? 'null' : `'${name}'`);

/** Returns instructions for unblocking an actor, with an entry for each element that has no match. */
export function formatAdvice(
  problem: MigrationMismatchError,
  module: MachineModule = {},
  change?: MachineChange,
): string {
  const entries = new Set<string>();
  const notes = new Set(['Check that each value is the new name, or null for something removed.']);
  for (const { names, candidates, isUnnamed } of [problem, ...problem.others]) {
    const likely = change?.renames.follow(names[0] ?? '');
    if (likely?.endsWith(RETAKEN)) return formatRetakenAdvice(likely.slice(0, -RETAKEN.length));
    const isReused = likely?.endsWith(UNCONFIRMED);
    const [best, ...others] = (likely && isReused ? [likely.slice(0, -1)] : candidates).map(quote);
    // An entry applies only once, so suggesting an entry that is already in the module wouldn't help.
    const name = names.find((key) => !best || module.renamed?.[key] !== candidates[0]);
    const key = `'${name ?? names[0]}'`;
    entries.add(`${key}: ${best ?? '…'}`);
    if (others.length > 0) notes.add(`${key} can also map to ${others.join(' or ')}.`);
    if (!name) notes.add(`An earlier deployment used this entry for ${key}, so rename ${best}.`);
    if (isReused) notes.add(REUSED_NOTE);
    if (isUnnamed && candidates[0]) notes.add(UNNAMED_NOTE);
  }
  const line = `export const renamed = { ${[...entries].join(', ')} }`;
  notes.add('If you call serve(), pass it the whole module (import * as).');
  const step = problem.isState ? 'return a state from a new migration step or ' : '';
  return `In the machine's module, ${step}add ${line}. ${[...notes].join(' ')}`;
}
