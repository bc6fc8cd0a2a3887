import { findUserFrame } from '../../../node/wire/user-frame.ts';
import { describeAsyncResource } from '../../cluster/hosts/real-io-detector.ts';

/** Descriptions by Node.js async resource type. */
const DESCRIPTIONS: Record<string, string> = {
  PROMISE: 'creates a promise, as every async function does',
  TickObject: 'calls process.nextTick, as streams and many loggers do',
  Microtask: 'calls queueMicrotask',
  FSREQCALLBACK: 'starts file I/O',
};

/** Enough frames to reach the user's code from inside a library. */
const MAX_FRAMES = 100;

/** Describes the work that creates an async resource, as a phrase that follows "it". */
export function describeAsyncWork(kind: string): string {
  return (
    DESCRIPTIONS[kind] ??
    `starts ${describeAsyncResource(kind) ?? `asynchronous work of type ${kind}`}`
  );
}

/** Appends the innermost line of the user's code that is running, if any. */
export function appendUserFrame(description: string): string {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = MAX_FRAMES;
  const frame = findUserFrame(new Error());
  Error.stackTraceLimit = stackTraceLimit;
  return frame ? `${description} (${frame})` : description;
}
