// This exists only for compatibility. It is needed to run or plan a machine of durable actors that
// `maelstate build` wrote before built files had a `Handover`.
import { type NodeModule, toNodeDefinition } from '../../node/api/define-node.ts';
import { receiveHandover } from '../handover.ts';

/**
 * Matches `.view` in the last statement of a file that was built before `Handover` existed:
 *
 *     runOrHandOver(node, exported.view);
 *
 * Minifiers rename the variables and inline the functions, differently in each version, so the
 * pattern relies on neither.
 */
const LAST_VIEW = /\.view(?<=[\w$]\.view)(?=(?:[\s(),;}]|\/\/.*(?!.))*$)/;

/**
 * Like `receiveHandover`, but also makes a handover for a machine that was built without one. It
 * has the same object that the file's own actor host receives, so no export can be missing.
 *
 * @param evaluate evaluates the given code synchronously
 */
export function receiveFromBuiltFile(
  code: string,
  evaluate: (code: string) => void,
): ReturnType<typeof receiveHandover> {
  // Without `.view`, the file passes all of its exports in place of the view.
  const edited = code.replace(LAST_VIEW, '');
  const received = receiveHandover(() => evaluate(edited));
  if (received.handover || edited === code) return received;
  const exports = (received.node.view ?? {}) as NodeModule;
  const node = { ...received.node, view: exports.view };
  const name = toNodeDefinition(node.default)?.actors;
  return name === undefined ? { node } : { node, handover: { version: 1, name, exports } };
}
