import { type EndpointId, RpcError } from 'maelstate';
import { computeStateDiff, type StateSummary } from '../../state/size/state-summary.ts';
import type { Command } from '../../service.ts';
import { thaw } from '../../../collections/freeze.ts';
import { getMoment } from '../../state/applied.ts';
import type { StateSize } from '../../state/size/state-size.ts';
import type { RaftState } from '../../state/raft-state.ts';
import type { RaftStep } from '../step.ts';

/*
 * State size limit. The entire state is held in memory, and its serialized form must fit within the
 * Node.js string limit. Once the state reaches the size limit, each node rejects client commands
 * that would grow it. Commands that are already in the log are always applied, because all nodes
 * must reach the same state.
 */

const MB = 1e6;

/** Fraction of the limit at which a warning is logged. */
const WARNING_THRESHOLD = 0.8;

/** Returns whether the service state has reached its size limit. */
export function isStateFull({ size }: RaftState): boolean {
  return size.length >= size.limit;
}

/**
 * Fractions of the available memory that the state and the serialized log, respectively, may use at
 * startup.
 */
const STATE_MEMORY_FRACTION = 2 / 3;
const LOG_MEMORY_FRACTION = 1 / 6;

/**
 * Recomputes the effective size limit after a scan. The limit is below `--max-state` if the process
 * lacks the memory to restart, which requires holding both the serialized and the parsed state.
 */
export function updateStateLimit(
  step: RaftStep,
  { length, memory: parsedBytes, wideTexts }: StateSummary,
): void {
  const { size } = step.state;
  const { most: maxLength, memory } = size;
  const needed = length * (wideTexts > 0 ? 2 : 1) + parsedBytes;
  const available = memory ? STATE_MEMORY_FRACTION * memory().limit : Infinity;
  // A small state is a poor predictor of future data, so assume that it will consist of long
  // strings.
  const charactersPerByte = needed > available / 10 ? length / needed : 1 / 2;
  step.state.size = {
    ...size,
    limit: Math.min(maxLength, Math.floor(charactersPerByte * available)),
  };
  logStateSizeChange(step);
}

/**
 * Returns the maximum log length in characters. A node loads the entire log into memory at startup.
 */
export function getMaxLogLength({ size: { memory } }: RaftState): number {
  return memory ? Math.max(LOG_MEMORY_FRACTION * memory().limit, MB) : Infinity;
}

/** Formats the size limit, together with the option that raises it. */
function formatLimit({ limit, most: maxLength }: StateSize): string {
  const option =
    limit < maxLength ? 'limited by process memory; see --max-old-space-size' : '--max-state';
  return `${Number((limit / MB).toPrecision(3))} MB (${option})`;
}

/** Returns the message that reports a full state, for the server log and `/ready`. */
export function describeFullState({ nodeId, size }: RaftState): string {
  return `The state has reached its size limit of ${formatLimit(size)}. ${nodeId} is rejecting writes that grow the state. Delete data or raise the limit on all nodes.`;
}

/** Logs a message when the state size moves between the normal, warning, and full ranges. */
export function logStateSizeChange(step: RaftStep): void {
  const { size } = step.state;
  const { length, limit } = size;
  const isLarge = length >= WARNING_THRESHOLD * limit;
  const level = isStateFull(step.state) ? 'error' : isLarge ? 'warning' : 'info';
  if (level === size.loggedLevel) return;
  step.state.size = { ...size, loggedLevel: level };
  const formattedLimit = formatLimit(size);
  const messages = {
    info: `The state is no longer near its size limit of ${formattedLimit}`,
    warning: `The state is ${Number((length / MB).toPrecision(2))} MB, which is close to its size limit of ${formattedLimit}. Delete unneeded data or raise the limit on all nodes.`,
    error: describeFullState(step.state),
  };
  step.log(messages[level], level);
}

/**
 * Returns an error if the state is full and the command would grow it. Commands that this node
 * sends to itself are exempt.
 */
export function checkStateLimit(
  step: RaftStep,
  src: EndpointId,
  command: Command,
): RpcError | undefined {
  const { state, service } = step;
  if (!isStateFull(state) || src === state.nodeId) return undefined;
  const { applied } = state;
  // With `tellsApplied`, the handler would otherwise get the objects that go into the log.
  const next = service.apply(applied.state, thaw(command), getMoment(applied)).state;
  if (computeStateDiff(applied.state, next, service.hasCustomSave).length <= 0) return undefined;
  return new RpcError(
    'abort',
    `Write rejected because the state has reached its size limit of ${formatLimit(state.size)}. Delete data or raise the limit on all nodes.`,
  );
}
