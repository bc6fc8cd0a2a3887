import { UsageError } from '../../node/wire/usage-error.ts';
import { isClient } from '../cluster/network/network.ts';
import { isService } from '../cluster/services/services.ts';

/** Names are also used as file names and object keys. */
const NODE_NAME = /^[A-Za-z\d][\w.-]{0,63}$/;

/**
 * Validates the names that were passed to `--nodes`.
 *
 * @throws UsageError that describes the first invalid name
 */
export function checkNodeNames(names: readonly string[]): void {
  for (const [index, name] of names.entries()) {
    const problem = names.indexOf(name) < index ? 'It is listed twice.' : describeProblem(name);
    if (problem) throw new UsageError(`Invalid node name "${name}" in --nodes. ${problem}`);
  }
}

function describeProblem(name: string): string | undefined {
  if (/^\d+$/.test(name)) return `To set the number of nodes, use --node-count ${name}.`;
  if (!NODE_NAME.test(name))
    return 'Use up to 64 letters, digits, dots, hyphens, and underscores, starting with a letter or digit.';
  if (isClient(name)) return 'Names that start with "c" are reserved for clients.';
  if (isService(name) || name in Object.prototype) return 'This name is reserved.';
  return undefined;
}
