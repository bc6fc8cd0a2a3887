import type { MachineModule } from '../../api/machine-module.ts';
import type { MachineChange, MigrationMismatchError } from '../versions/machine-change.ts';
import { RETAKEN, UNCONFIRMED } from '../versions/reused-names.ts';

const UNNAMED_NOTE =
  "Unnamed code also looks edited if another compiler built it, so plan can't predict an embedded service until that code has names.";
const REUSED_NOTE =
  "The name has had another meaning, which a rollback would bring back. Add the entry to the module that blocked the actor, without other changes. If that module isn't a rollback, map the name to itself. Only a migration step can undo a swap.";

// An entry with another value would also move the actors for which the name has its earlier meaning.
const formatRetakenAdvice = (name: string) =>
  `The name '${name}' has had two meanings. If the actor belongs in the '${name}' of the module that blocked it, add export const renamed = { '${name}': '${name}' } to that module, without other changes, and keep the entry. Otherwise, deploy the previous module again.`;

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
