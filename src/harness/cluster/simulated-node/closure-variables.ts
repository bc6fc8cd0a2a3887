import { Session } from 'node:inspector';
import { runInThisContext } from 'node:vm';

/*
 * JavaScript can't list the variables that a function closes over. V8 can, through an in-process
 * inspector session, which opens no port.
 */

type Variables = Record<string, unknown>;

const SLOT = '__maelstateInspected';
const IDENTIFIER = /[\p{ID_Start}_$][\p{ID_Continue}$]*/gu;

const freeNamesBySource = new Map<string, string[]>();

/**
 * Returns the outer variables that a function's code refers to, other than globals. For a bound
 * function, returns its target and arguments.
 */
export function readClosureVariables(target: Function): Variables {
  const { '[[Scopes]]': scopes, ...internals } = readInternalProperties(target);
  if (!scopes) return internals;
  const visible = mergeScopes(scopes);
  const source = Function.prototype.toString.call(target);
  const candidates = [...new Set(source.match(IDENTIFIER))].filter((name) => name in visible);
  const key = `${candidates} ${source}`;
  const names = freeNamesBySource.get(key) ?? selectFreeNames(source, candidates);
  freeNamesBySource.set(key, names);
  return Object.fromEntries(names.map((name) => [name, visible[name]]));
}

/**
 * Omits the names that appear in a function only as properties, local variables, or text. V8 does
 * the analysis: a closure's scope has only the parameters that its code really refers to.
 */
function selectFreeNames(source: string, names: string[]): string[] {
  if (names.length === 0) return names;
  // A method is valid only within an object.
  for (const expression of [`(${source})`, `({ ${source} })`]) {
    try {
      const closure = runInThisContext(`((${names}) => () => ${expression})()`);
      const visible = mergeScopes(readInternalProperties(closure)['[[Scopes]]']);
      return names.filter((name) => name in visible);
    } catch {
      // The next form may compile. Code that needs its class, as with `super`, keeps every name.
    }
  }
  return names;
}

/** Scopes are listed from the inside out, and the last one is the global object. */
const mergeScopes = (scopes: unknown): Variables =>
  Object.assign(
    Object.create(null),
    ...Array.from(scopes as ArrayLike<{ object: Variables }>)
      .slice(0, -1)
      .map(({ object }) => object)
      .toReversed(),
  );

/** Returns the properties of a function that a debugger shows in double brackets. */
function readInternalProperties(target: Function): Variables {
  const session = new Session();
  const post = (method: string, params: object): any => {
    let response: unknown;
    session.post(method, params, (_error, result) => (response = result)); // Runs synchronously.
    return response;
  };
  // Under Jest, the inspector's global object isn't this module's.
  const global = runInThisContext('globalThis');
  const properties: Variables = {};
  global[SLOT] = { target, properties };
  session.connect();
  try {
    const { objectId } = post('Runtime.evaluate', { expression: `${SLOT}.target` }).result;
    const own = post('Runtime.getProperties', { objectId, ownProperties: true });
    for (const { name, value } of own.internalProperties) {
      if (!value.objectId || name === '[[Prototype]]') continue;
      const functionDeclaration = `function () { ${SLOT}.properties['${name}'] = this; }`;
      post('Runtime.callFunctionOn', { objectId: value.objectId, functionDeclaration });
    }
    return properties;
  } finally {
    session.disconnect();
    delete global[SLOT];
  }
}
