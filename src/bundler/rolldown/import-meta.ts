import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Plugin } from 'rolldown';

/**
 * Source code that builds `import.meta.env` from the environment of the process that runs the bundle. The bundler
 * never reads the variables, so their values are not written to a bundle or a page.
 *
 * Any variable can be read by name, but only Vite's public variables are enumerable. A machine that copies the whole
 * object into its context therefore doesn't copy secrets into diagrams and snapshots.
 */
const READ_ENV = `
  const variables = { ...globalThis.process?.env };
  const PROD = variables.NODE_ENV === 'production';
  const env = {
    __proto__: variables,
    ...Object.fromEntries(Object.entries(variables).filter(([name]) => name.startsWith('VITE_'))),
    MODE: variables.MODE ?? (PROD ? 'production' : 'development'),
    BASE_URL: variables.BASE_URL ?? '/',
    DEV: !PROD,
    PROD,
    SSR: true,
  };`;

/**
 * Keeps `import.meta` working in a script. A module gets its original location unless it uses only
 * `import.meta.env`, and it gets `env` if its source mentions `env`.
 *
 * Requires the `define` option to replace `import.meta` with `__importMeta()`.
 */
export const importMeta: Plugin = {
  name: 'import-meta',
  transform: {
    filter: { code: 'import.meta' },
    handler(code, id) {
      const location = { url: pathToFileURL(id).href, filename: id, dirname: dirname(id) };
      // A module that reads only `import.meta.env` doesn't need its absolute path in the bundle.
      const needsLocation = /import\.meta(?!\.env\b)/.test(code);
      const fields = JSON.stringify(needsLocation ? location : {});
      const body = /\benv\b/.test(code)
        ? `if (__importMeta.cached) return __importMeta.cached;${READ_ENV}
           return (__importMeta.cached = { ...${fields}, env });`
        : `return ${fields};`;
      return { code: `${code}\nfunction __importMeta() { ${body} }`, map: null };
    },
  },
};
