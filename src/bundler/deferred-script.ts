import { Check, Errors } from 'typebox/schema';

/**
 * Evaluates a CommonJS script that a built node holds as a string, and returns its exports. See
 * `deferScripts` in the package's build, which generates the calls.
 */
export function loadDeferredScript(name: string, code: string): object {
  const exports = {};
  // TypeBox is shared, because the node's module can register string formats with it.
  const require = (id: string) =>
    id === 'typebox/schema' ? { Check, Errors } : process.getBuiltinModule(id);
  const filename = `node_modules/maelstate/${name}.js`; // Its stack frames aren't the user's.
  const { compileFunction } = process.getBuiltinModule('node:vm');
  compileFunction(code, ['exports', 'require'], { filename })(exports, require);
  return exports;
}
