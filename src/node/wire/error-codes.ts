/** The error codes of Maelstrom's protocol, by name. */
export const errorCodes = {
  timeout: 0,
  'node-not-found': 1,
  'not-supported': 10,
  'temporarily-unavailable': 11,
  'malformed-request': 12,
  crash: 13,
  abort: 14,
  'key-does-not-exist': 20,
  'key-already-exists': 21,
  'precondition-failed': 22,
  'txn-conflict': 30,
} as const;

/** The name of an error code. */
export type ErrorName = keyof typeof errorCodes;

const namesByCode = new Map<number, ErrorName>(
  Object.entries(errorCodes).map(([name, code]) => [code, name as ErrorName]),
);

/** Returns the name of a standard error code, or `undefined` for a custom code. */
export function getErrorCodeName(code: number): ErrorName | undefined {
  return namesByCode.get(code);
}

/** Returns whether an error code guarantees that the request had no effect and never will. */
export function isDefinite(code: number): boolean {
  return namesByCode.has(code) && code !== errorCodes.timeout && code !== errorCodes.crash;
}

/** The body of an error reply. */
export interface ErrorBody {
  type: 'error';
  in_reply_to: number;
  msg_id?: number;
  code: number;
  text: string;
}

export const errorBody = (name: ErrorName, text: string) =>
  ({ type: 'error', code: errorCodes[name], text }) as const;
