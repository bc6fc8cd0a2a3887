import { quote } from '../../node/wire/quote.ts';
import { UsageError } from '../../node/wire/usage-error.ts';

/** Matches one token of a NATS subject, without wildcards. */
export const SUBJECT_TOKEN = /^[\w-]+$/;

export function assertSubjectToken(name: string): void {
  if (SUBJECT_TOKEN.test(name)) return;
  throw new UsageError(
    `Invalid name ${quote(name)}. Names used with NATS can contain only letters, digits, "-", and "_".`,
  );
}
