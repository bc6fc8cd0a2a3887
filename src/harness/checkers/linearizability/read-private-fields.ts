import type { Runtime } from 'node:inspector';

type Reader = (target: object) => unknown[];

let reader: Reader | undefined;

/**
 * Returns the values of an object's private fields, or `undefined` if they can't be read, as in a
 * browser. Only a debugger can read them, so this uses an in-process session, which opens no port.
 */
export function readPrivateFields(target: object): unknown[] | undefined {
  try {
    reader ??= createReader();
    return reader(target);
  } catch {
    return undefined;
  }
}

function createReader(): Reader {
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  session.connect();
  const post = (method: string, params: object): any => {
    let response: unknown;
    session.post(method, params, (_error, result) => (response = result)); // Runs synchronously.
    return response;
  };
  // The session can't see the globals of a test runner's sandbox, so this lives in the main context.
  const expression = '(globalThis[Symbol.for("maelstate.privateFields")] ??= {})';
  const exchange = process.getBuiltinModule('node:vm').runInThisContext(expression);
  const { objectId } = post('Runtime.evaluate', { expression }).result;
  const objectGroup = 'private-fields';
  const callOnExchange = (functionDeclaration: string, args: Runtime.RemoteObject[] = []) =>
    post('Runtime.callFunctionOn', { objectId, objectGroup, functionDeclaration, arguments: args })
      .result;

  return (target) => {
    exchange.value = target;
    const handle = callOnExchange('function () { return this.value; }');
    const { privateProperties = [] }: { privateProperties?: Runtime.PropertyDescriptor[] } = post(
      'Runtime.getProperties',
      { objectId: handle.objectId, ownProperties: true },
    );
    const fields = privateProperties.flatMap(({ value }) => value ?? []);
    callOnExchange('function (...fields) { this.value = fields; }', fields);
    post('Runtime.releaseObjectGroup', { objectGroup });
    return exchange.value;
  };
}
