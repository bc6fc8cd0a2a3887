/*
 * Only machines that store an error whose class their module doesn't export need this module. It
 * finds that class on the heap, so that `instanceof` keeps working for them after a restart.
 */

import type { Log } from '../../node/api/log.ts';

/** Stored errors can name classes that no longer exist, and each heap scan blocks the event loop. */
const MAX_HEAP_SCANS = 3;

/** The lineages that have caused a heap scan. */
const scannedFor = new Set<string>();

/**
 * Logs a warning, and returns every object that inherits from `Error.prototype`. Does neither if this
 * lineage has already caused a scan, or if the process has reached its limit of scans.
 *
 * @param isExported whether a machine's module exports a class with this lineage
 */
export function scanHeapOnce(lineage: string, name: string, isExported: boolean, log?: Log) {
  if (scannedFor.has(lineage) || scannedFor.size >= MAX_HEAP_SCANS) return [];
  scannedFor.add(lineage);
  const advice = isExported
    ? 'The exported class of that name has changed since the error was stored, or the error belongs to another class.'
    : `To avoid this, export ${name} from the machine's module. If you call serve(), pass it the whole module (import * as).`;
  const warning = `Scanning the heap for the error class "${name}", which blocks the event loop. ${advice} If a library keeps the real class private, as Zod does, exporting doesn't help. Store plain data such as error.message instead.`;
  log?.(warning, 'warning');
  return scanHeapForErrors();
}

/**
 * Returns every object that inherits from `Error.prototype`, or none if the runtime has no inspector.
 *
 * JavaScript cannot list subclasses, and error classes are often private to a module or a dependency. V8 can list
 * them through an in-process inspector session, which opens no port but runs a full garbage collection.
 */
function scanHeapForErrors(): object[] {
  const slot = Symbol.for('maelstate.errorScan');
  const exchange = { base: Error.prototype, found: [] };
  const expression = 'globalThis[Symbol.for("maelstate.errorScan")]';
  let session: import('node:inspector').Session | undefined;
  try {
    // Clients load this module in browsers too, so it cannot import the inspector.
    session = new (process.getBuiltinModule('node:inspector').Session)();
    session.connect();
    const post = (method: string, params: object): any => {
      let response: unknown;
      session?.post(method, params, (_error, result) => (response = result)); // Runs synchronously.
      return response;
    };
    Reflect.set(globalThis, slot, exchange);
    const { result } = post('Runtime.evaluate', { expression: `${expression}.base` });
    const { objects } = post('Runtime.queryObjects', { prototypeObjectId: result.objectId });
    const functionDeclaration = `function () { ${expression}.found = this; }`;
    post('Runtime.callFunctionOn', { objectId: objects.objectId, functionDeclaration });
    return exchange.found;
  } catch {
    return [];
  } finally {
    session?.disconnect();
    Reflect.deleteProperty(globalThis, slot);
  }
}
