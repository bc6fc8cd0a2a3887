import { errorCodes } from '../../node/wire/error-codes.ts';
import type { Body } from '../../node/wire/message.ts';

/** Replaces a response that cannot be encoded. The error is indefinite, because the request was served. */
export const createEncodingErrorBody = (error: unknown): Body => ({
  type: 'error',
  code: errorCodes.crash,
  text: `The request was processed, but its response cannot be encoded: ${(error as Error).message || (error as Error).name}`,
});
