import { join } from 'node:path';
import type { Plugin, PluginContext } from 'rolldown';
import { packageFolder } from '../../package-folder.ts';
import { NODE_RECEIVER } from '../handover.ts';
import { isOwnFile } from '../packages/installed-package.ts';
import { ENTRY_ID } from './bundle.ts';

const GOSSIP_ENGINE = join(packageFolder, 'dist/for-bundles/gossip.js');

/** Stands for `maelstate/gossip`. It copies the plain objects, which a module can change in place. */
const EXPORTS_ID = '\0maelstate/gossip';
const EXPORTS_SOURCE = `import * as engine from ${JSON.stringify(GOSSIP_ENGINE)};
export * from ${JSON.stringify(GOSSIP_ENGINE)};
export const counter = /* @__PURE__ */ Object.assign({}, engine.counter);
export const growingSet = /* @__PURE__ */ Object.assign({}, engine.growingSet);
export const view = /* @__PURE__ */ Object.assign({}, engine.view);`;

/**
 * Wraps the part of a bundle that follows the gossip engine in a function, which `receiveNode`
 * returns. Simulated nodes then have their own module variables, but run the same engine. With a
 * copy for each node, V8 would see that many versions of each class, and optimize them poorly.
 *
 * The engine has no module variable that affects a node. Raft has some, and so do XState and
 * TypeBox, so a bundle stays as it is if the user's code can reach those.
 */
export const shareEngine: Plugin = {
  name: 'share-engine',
  resolveId: { filter: { id: /^maelstate\/gossip$/ }, handler: () => EXPORTS_ID },
  load: { filter: { id: new RegExp(`^${EXPORTS_ID}$`) }, handler: () => EXPORTS_SOURCE },
  renderChunk(code, { moduleIds, modules }) {
    const engine = listModules(this, GOSSIP_ENGINE);
    const user = listModules(this, this.getModuleInfo(ENTRY_ID)!.importedIds[0]!);
    const overlaps = [...user].some((id) => engine.has(id) || isOwnFile(id));
    const first = modules[moduleIds.find((id) => user.has(id) && modules[id]?.code)!]?.code;
    const [start, end] = [first ? code.indexOf(first) : -1, code.lastIndexOf('})();')];
    if (overlaps || start === -1 || !moduleIds.includes(GOSSIP_ENGINE)) return null;
    const handOver = `globalThis[Symbol.for('${NODE_RECEIVER.description}')]?.onReloadable?.(__maelstateLoad);`;
    const wrapped = `(function __maelstateLoad() {${code.slice(start, end)}${handOver}})();`;
    // Neither changed line has a mapping, so the source map stays valid.
    return { code: code.slice(0, start) + wrapped + code.slice(end), map: null };
  },
};

/** Lists a module and everything that it loads, except through the engine. */
function listModules(context: PluginContext, root: string): Set<string> {
  const ids = new Set([root]);
  for (const id of ids) {
    const { importedIds = [], dynamicallyImportedIds = [] } = context.getModuleInfo(id) ?? {};
    for (const imported of [...importedIds, ...dynamicallyImportedIds])
      if (imported !== GOSSIP_ENGINE) ids.add(imported);
  }
  return ids;
}
