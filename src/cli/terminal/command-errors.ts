import { CommanderError } from 'commander';
import { describeUnsupportedXState } from './xstate-version.ts';
import { describeFailedPackage } from '../../bundler/packages/package-error.ts';
import { getMissingDependencyHint } from '../../bundler/missing-dependency-hint.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { ResultsError } from '../../harness/results/run-writer.ts';
import { commandName } from './command-name.ts';
import { createLog } from '../../node/runtime/log.ts';

/** Jepsen's exit codes for a usage error and for an internal error. */
const USAGE_EXIT_CODE = 254;
export const INTERNAL_ERROR_EXIT_CODE = 255;

let log = createLog(process.stderr);

/** Selects how errors are written from now on. */
export function setErrorFormat(format: 'text' | 'json'): void {
  log = createLog(process.stderr, format === 'json');
}

/** Writes an error to stderr. */
export function printError(text: string): void {
  log(text, 'error');
}

/** Prints an error and returns the matching exit code. */
export function reportCommandError(error: Error): number {
  if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : USAGE_EXIT_CODE;
  const versionHint = describeUnsupportedXState();
  if (error instanceof UsageError || versionHint) {
    printError(`${commandName}: ${error.message}`);
    if (versionHint) printError(versionHint);
    return USAGE_EXIT_CODE;
  }
  const knownMessage =
    error instanceof ResultsError ? error.message : getMissingDependencyHint(error);
  const origin = describeFailedPackage(error);
  const kind = origin ? `uncaught error in ${origin}` : 'internal error';
  const text = knownMessage ?? `${kind}: ${formatUnexpectedError(error)}`;
  printError(`${commandName}: ${text}`);
  return INTERNAL_ERROR_EXIT_CODE;
}

/** Returns the message for an operating system error, or the stack trace for any other error. */
function formatUnexpectedError(error: NodeJS.ErrnoException): string {
  return error.syscall === undefined ? String(error.stack) : error.message;
}
