import { Worker } from 'node:worker_threads';

/**
 * Evaluates a script without the globals that browsers lack. After an error, it tries again with a
 * `require` that names the missing module. The first attempt has none, because libraries test for it.
 */
const WORKER_SOURCE = `(() => {
  const { parentPort, workerData: script } = require('node:worker_threads');
  const { isBuiltin } = require('node:module');
  const nodeGlobals = ['Buffer', 'global', 'require', 'exports', '__dirname', '__filename', 'setImmediate', 'clearImmediate'];
  void Headers; // Node.js loads its fetch API lazily, and needs those globals to do so.
  for (const name of Object.getOwnPropertyNames(globalThis))
    if (nodeGlobals.includes(name) || (isBuiltin(name) && name !== 'console' && name !== 'crypto')) delete globalThis[name];
  globalThis.window = globalThis.self = globalThis;
  globalThis.location = new URL('file:///player.html');
  globalThis.addEventListener = () => {};
  const items = new Map();
  globalThis.localStorage = globalThis.sessionStorage = {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => void items.set(key, String(value)),
    removeItem: (key) => void items.delete(key),
    clear: () => items.clear(),
    key: (index) => [...items.keys()][index] ?? null,
  };
  const load = () => {
    try {
      (0, eval)(script);
    } catch (error) {
      // Any other missing global, such as document, can exist in a browser.
      if (error instanceof ReferenceError && ![...nodeGlobals, 'module'].includes(error.message.split(' ')[0])) return;
      return String(error?.message || error);
    }
  };
  const problem = load();
  globalThis.require = (name) => {
    throw new Error('it or one of its packages requires "' + name + '"');
  };
  parentPort.postMessage(problem && (load() ?? problem));
})()`;

/**
 * Returns the message of the error that a script throws while it loads without Node.js, if any.
 * The script runs in a worker thread, so that its timers and its output end with the check.
 */
export async function findBrowserLoadError(script: string): Promise<string | undefined> {
  const worker = new Worker(WORKER_SOURCE, {
    eval: true,
    workerData: script,
    stdout: true,
    stderr: true,
  });
  try {
    return await new Promise((resolve) => {
      worker.once('message', resolve).once('exit', () => resolve(undefined));
      worker.on('error', () => {}); // A later error, such as a rejection, doesn't stop a page.
    });
  } finally {
    await worker.terminate();
  }
}
