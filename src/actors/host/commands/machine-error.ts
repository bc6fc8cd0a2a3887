/**
 * Holds a value that a machine threw while it processed a command. A machine can throw any value,
 * including an `RpcError`, which must not be taken for an error of the storage.
 */
export class MachineError extends Error {
  constructor(thrown: unknown) {
    super('The machine threw an error', { cause: thrown });
  }
}

/** Returns the value that the machine threw, or any other error unchanged. */
export const unwrapMachineError = (error: unknown): unknown =>
  error instanceof MachineError ? error.cause : error;
