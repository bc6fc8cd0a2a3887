import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const READ = "require('fs').readFileSync";

/**
 * One package for each way that a package finds its files. The default export of each is a function
 * that returns JSON. Each package also has `data.txt`, which contains its version.
 */
export const fixturePackages = {
  'by-dirname': { 'index.js': `module.exports = () => ${READ}(__dirname + '/data.txt', 'utf8');` },
  '@scope/by-filename': { 'index.js': `module.exports = () => ${READ}(__filename).length;` },
  'with-license': {
    'index.js': `/*!\n * A license.\n */\n'use strict';\nmodule.exports = require('./read');`,
    'read.js': `/*! One. */ /** @license Two */\n//! Three.\n'use strict';
      module.exports = () => ${READ}(__dirname + '/data.txt', 'utf8');`,
  },
  'by-resolve': {
    'index.js': `module.exports = () => ${READ}(require.resolve('./data.txt'), 'utf8');`,
  },
  'by-import-meta': {
    'index.mjs': `import { readFileSync } from 'node:fs';
      export default () => readFileSync(new URL('data.txt', import.meta.url), 'utf8');`,
  },
  'by-script-without-exports': {
    'index.mjs': `import './register.js'; export default () => globalThis.registeredFrom;`,
    // It has its own module wrapper, as the output of esbuild does.
    'register.js': `var __commonJS = (files) => Object.values(files)[0];
      var require_a = __commonJS({ a: () => __dirname }), require_b = __commonJS({ b: () => '/' });
      globalThis.registeredFrom = require_a() + require_b();\n//! A license.`,
  },
  'with-hoisted-wrapper': {
    'index.mjs': `import './script.js'; export default () => globalThis.hoisted;`,
    'script.js': `/*! A license. */\nvar read = __commonJS(() => typeof __dirname);
      function __commonJS(body) { return body; }
      globalThis.hoisted = read();`,
  },
  'with-namespace-of-script': {
    'index.mjs': `import * as script from './script.js'; export default () => typeof Object(script);`,
    'script.js': `globalThis.getDirectory = () => __dirname;`,
  },
  // The locale must register itself with the bundled copy of the package.
  'by-computed-require': {
    'index.js': `const load = require;
      module.exports = (name = 'fr') => (load('./locales/' + name), require('./registry'));`,
    'registry.js': `module.exports = [];`,
    'locales/fr.js': `require('../registry').push('avril');`,
  },
  'by-own-name': {
    'index.js': `module.exports = () => {
      const file = require.resolve('by-own-name/config.js');
      const [first, second] = [require(file), require(file)];
      require.cache[file].exports = 'stub';
      const stub = require(file);
      delete require.cache[file];
      return [first, first === second, stub, first === require(file)];
    };`,
    'config.js': `exports.isCached = require.cache[__filename].id === __filename;`,
  },
  'by-computed-dependency': {
    'index.js': `module.exports = (name = 'nested') => require(name);`,
    'node_modules/nested/index.js': `module.exports = 'nested';`,
  },
  'by-worker': {
    'index.js': `module.exports = () => {
      const result = new Int32Array(new SharedArrayBuffer(4));
      new (require('worker_threads').Worker)(__dirname + '/worker.js', { workerData: result });
      Atomics.wait(result, 0, 0, 30_000);
      return result[0];
    };`,
    'worker.js': `const { workerData } = require('worker_threads');
      Atomics.store(workerData, 0, 7);
      Atomics.notify(workerData, 0);`,
  },
  'by-addon': {
    'index.js': `module.exports = () => [require('./a.node'), require('./a')].map((addon) => Object.keys(addon).length);`,
  },
  'by-bindings': {
    'index.js': `module.exports = () => require('bindings')();`,
    'node_modules/bindings/index.js': `module.exports = () => require('callers')()[2];`,
  },
  'by-caller': {
    'index.js': `module.exports = (name = 'plugin') => {
      for (const file of require('callers')().slice(2)) {
        try { return require('module').createRequire(file)(name); } catch {}
      }
    };`,
  },
  'with-missing-driver': {
    'index.js': `const open = () => require('missing-driver');
      module.exports = () => { try { open(); } catch (error) { return error.code; } };`,
  },
} satisfies Record<string, Record<string, string>>;

/** Writes a package into a project. The first file is its entry point. */
export function installPackage(
  project: string,
  name: string,
  files: Record<string, string>,
  version = '1.0.0',
): void {
  const manifest = JSON.stringify({ name, version, main: Object.keys(files)[0] });
  const allFiles = { ...files, 'package.json': manifest, 'data.txt': version };
  for (const [file, text] of Object.entries(allFiles)) {
    const path = join(project, 'node_modules', name, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
}

export function installFixturePackages(project: string): void {
  for (const [name, files] of Object.entries(fixturePackages)) installPackage(project, name, files);
  installPackage(project, 'plugin', { 'index.js': `module.exports = 'plugin';` });
  installPackage(project, 'callers', {
    'index.js': `module.exports = () => {
      const original = Error.prepareStackTrace;
      Error.prepareStackTrace = (_, frames) => frames.map((frame) => frame.getFileName());
      try { return new Error().stack; } finally { Error.prepareStackTrace = original; }
    };`,
  });
  symlinkSync(findAddon(), join(project, 'node_modules/by-addon/a.node'));
}

/** Borrows the addon of Jest's resolver, so that the tests don't need a compiler. */
function findAddon(): string {
  const script = `require('unrs-resolver'); Object.keys(require.cache).find((file) => file.endsWith('.node'))`;
  const options = { cwd: import.meta.dirname, encoding: 'utf8' } as const;
  return execFileSync(process.execPath, ['-p', script], options).trim();
}
