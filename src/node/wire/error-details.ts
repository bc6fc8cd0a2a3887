/** Every copy of this module shares the key, and no property of an application's error can have it. */
const DETAILS = Symbol.for('maelstate.details');

/** The field `details` of an error reply: the data that a client needs in order to retry. */
export type ErrorDetails = Readonly<Record<string, unknown>>;

/** Attaches the `details` of its reply to an error, if there are any. */
export const withDetails = <E extends object>(error: E, details: unknown): E =>
  details ? Object.defineProperty(error, DETAILS, { value: details }) : error;

/** Returns the fields to add to an error's reply. */
export function getDetailsField(error: object): { details?: ErrorDetails } {
  const details = Reflect.get(error, DETAILS) as ErrorDetails | undefined;
  return details ? { details } : {};
}
