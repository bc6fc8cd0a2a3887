import { join } from 'node:path';
import type { Plugin, PluginContext } from 'rolldown';
import { packageFolder } from '../../package-folder.ts';
import { NODE_RECEIVER } from '../handover.ts';
import { isOwnFile } from '../packages/installed-package.ts';
import { builtinStreams } from './builtin-streams.ts';
import { type Bundle, bundleForNodeJs, createBuiltinModulesPlugin, ENTRY_ID } from './bundle.ts';

const getOwnPath = (name: string) => join(packageFolder, `dist/for-bundles/${name}.js`);

/** The entry points of maelstate that lead to no module variable that affects a node. Raft has some. */
const SHARED_ENTRY_POINTS = ['index', 'fast', 'gossip', 'handover'].map(getOwnPath);

const LIBRARIES = ['xstate', ...SHARED_ENTRY_POINTS];

/** The first lines of an entry module, which put the libraries before the user's code. */
export const IMPORT_LIBRARIES = LIBRARIES.map((id) => `import {} from ${JSON.stringify(id)};`).join(
  '\n',
);

/**
 * The exports of XState that only describe or read a machine. The others create actors, whose
 * session IDs come from a module variable, or are classes that a module can patch.
 */
const STATELESS_XSTATE_EXPORTS = new Set(
  `and assertEvent assign cancel createMachine emit enqueueActions forwardTo fromCallback
  fromEventObservable fromObservable fromPromise fromTransition isMachineSnapshot log matchesState
  not or raise sendParent sendTo setup spawnChild stateIn stopChild toPromise waitFor`.split(/\s+/),
);

/** Generates a module that has the exports of an entry point, with its own copies of some. */
function generateStandIn(entryPoint: string, copies: Record<string, string>): string {
  const path = JSON.stringify(getOwnPath(entryPoint));
  const lines = Object.entries(copies).map(
    ([name, copy]) => `export const ${name} = /* @__PURE__ */ (() => ${copy})();`,
  );
  return [`import * as shared from ${path};`, `export * from ${path};`, ...lines].join('\n');
}

/** The modules that stand for entry points. They copy the objects that a module can change in place. */
const STAND_INS = new Map([
  [
    '\0maelstate',
    generateStandIn('index', {
      linKv: "new shared.linKv.constructor('lin-kv')",
      seqKv: "new shared.seqKv.constructor('seq-kv')",
      lwwKv: "new shared.lwwKv.constructor('lww-kv')",
      linTso: '({ ...shared.linTso })',
    }),
  ],
  [
    '\0maelstate/gossip',
    generateStandIn('gossip', {
      counter: '({ ...shared.counter })',
      growingSet: '({ ...shared.growingSet })',
      view: '({ ...shared.view })',
    }),
  ],
]);

/** Opens the function around the user's code. */
const USER_CODE_START = '(function __maelstateLoad() {';

/** Libraries that are already loaded. A bundle reads their `exports` from `__installed.libraries`. */
export interface KeptLibraries {
  /** The exports of each entry point, by module ID. */
  exports: Record<string, object>;
  moduleIds: ReadonlySet<string>;
}

/**
 * Creates a plugin that wraps the part of a bundle that follows XState and maelstate in a function,
 * which `receiveNode` returns. Simulated nodes then have their own module variables, but run the same
 * libraries. With a copy for each node, V8 would see that many versions of each class, and optimize
 * them poorly.
 *
 * A bundle stays as it is if the user's code can reach a module variable of those libraries, such
 * as the settings of TypeBox.
 *
 * @param kept replaces the libraries' code. The bundle is then valid only if `hasSharedLibraries`.
 */
export function shareLibraries(kept?: KeptLibraries): Plugin {
  const sources = new Map(STAND_INS);
  for (const [id, exports] of Object.entries(kept?.exports ?? {})) {
    const names = Object.keys(exports).join(', ');
    sources.set(id, `export const { ${names} } = __installed.libraries[${JSON.stringify(id)}];`);
  }
  return {
    name: 'share-libraries',
    resolveId: { filter: { id: /^maelstate(\/gossip)?$/ }, handler: (id) => `\0${id}` },
    load: {
      filter: { id: kept ? /./ : new RegExp(`^(${[...STAND_INS.keys()].join('|')})$`) },
      handler: (id) => sources.get(id),
    },
    renderChunk(code, { moduleIds, modules }) {
      const user = listUnsharedModules(this, kept);
      const first = modules[moduleIds.find((id) => user?.has(id) && modules[id]?.code)!]?.code;
      // Starts on the blank line before the module, to keep the comment that `omitLibraries` reads.
      const start = first ? code.indexOf(`\n\n${first}`) + 1 : 0;
      const end = code.lastIndexOf('})();');
      if (start === 0) return null;
      const handOver = `globalThis[Symbol.for('${NODE_RECEIVER.description}')]?.onReloadable?.(__maelstateLoad);`;
      const wrapped = `${USER_CODE_START}${code.slice(start, end)}${handOver}})();`;
      // Neither changed line has a mapping, so the source map stays valid.
      return { code: code.slice(0, start) + wrapped + code.slice(end), map: null };
    },
  };
}

/** Returns whether the instances of a bundle that isn't minified share its libraries. */
export const hasSharedLibraries = ({ code }: Bundle): boolean => code.includes(USER_CODE_START);

/** Bundles the libraries of a node's module into a script that fills `__installed.libraries`. */
export async function bundleLibraries(
  file: string,
): Promise<{ bundle: Bundle; moduleIds: Set<string> }> {
  const imports = LIBRARIES.map(
    (id, index) => `import * as library${index} from ${JSON.stringify(id)};`,
  );
  const assignments = LIBRARIES.map(
    (_, index) => `__installed.libraries[__libraryIds[${index}]] = { ...library${index} };`,
  );
  let [entryPoints, moduleIds] = [[] as string[], new Set<string>()];
  const readGraph: Plugin = {
    name: 'read-graph',
    buildEnd() {
      entryPoints = listImports(this, ENTRY_ID);
      moduleIds = listModules(this, entryPoints);
    },
  };
  const { code } = await bundleForNodeJs(file, {
    entry: [...imports, ...assignments].join('\n'),
    output: { format: 'iife' },
    plugins: [builtinStreams, createBuiltinModulesPlugin(), readGraph],
  });
  const ids = `const __libraryIds = ${JSON.stringify(entryPoints)};`;
  return { bundle: { code: `'use strict'; ${ids}\n${code}` }, moduleIds };
}

/** Lists the user's modules and packages. Returns `undefined` if they can reach a library's state. */
function listUnsharedModules(
  context: PluginContext,
  kept?: KeptLibraries,
): Set<string> | undefined {
  const [xstate, ...others] = listImports(context, ENTRY_ID) as [string, ...string[]];
  if (kept && !(xstate in kept.exports)) return undefined;
  const entryPoints = [xstate, ...SHARED_ENTRY_POINTS];
  const libraries = kept?.moduleIds ?? listModules(context, entryPoints);
  const user = listModules(context, others, entryPoints);
  const reachesState = (id: string) =>
    libraries.has(id) ||
    isOwnFile(id) ||
    (listImports(context, id).includes(xstate) &&
      !importsOnlyStatelessXState(context.getModuleInfo(id)?.code ?? ''));
  return [...user].some(reachesState) ? undefined : user;
}

/** Lists modules and everything that they load, except through `stops`. */
function listModules(context: PluginContext, roots: string[], stops: string[] = []): Set<string> {
  const isListed = (id: string) => !stops.includes(id);
  const ids = new Set(roots.filter(isListed));
  for (const id of ids) for (const next of listImports(context, id).filter(isListed)) ids.add(next);
  return ids;
}

function listImports(context: PluginContext, id: string): string[] {
  const { importedIds = [], dynamicallyImportedIds = [] } = context.getModuleInfo(id) ?? {};
  return [...importedIds, ...dynamicallyImportedIds];
}

/** Every mention of the package must be an import of types or of stateless exports, by name. */
function importsOnlyStatelessXState(source: string): boolean {
  const imports = [...source.matchAll(/\bimport\s*(type\s*)?\{([^}]*)\}\s*from\s*(["'])xstate\3/g)];
  const names = imports.flatMap(([, isType, list]) => (isType ? [] : list!.split(',')));
  return (
    imports.length === source.match(/["'`]xstate["'`]/g)?.length &&
    names
      .map((name) => name.trim().split(/\s+/)[0]!)
      .every((name) => name === '' || name === 'type' || STATELESS_XSTATE_EXPORTS.has(name))
  );
}
