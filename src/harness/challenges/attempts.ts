import { join } from 'node:path';
import type { Results } from '../checkers/checker.ts';
import { readJson, writeText } from '../utils/text-file.ts';
import { type Figures, measureFigures } from './figures.ts';

/** The result of the most recent attempt at a challenge, as saved in `challenges.json`. */
export interface Attempt extends Partial<Figures> {
  passed: boolean;
  /** The fraction of operations that succeeded. */
  available?: number;
}

const FILE = 'challenges.json';

/** Returns the most recent attempt at each challenge, by challenge ID. */
export function readAttempts(root: string): Readonly<Record<string, Attempt>> {
  return Object(readJson(join(root, FILE))); // The file doesn't exist before the first attempt.
}

export function saveAttempt(root: string, id: string, attempt: Attempt): void {
  const attempts = { ...readAttempts(root), [id]: attempt };
  writeText(join(root, FILE), `${JSON.stringify(attempts, null, 2)}\n`);
}

export function createAttempt(passed: boolean, tests: readonly Results[]): Attempt {
  const available = Math.min(...tests.map(({ availability }) => availability['ok-fraction']));
  return { passed, ...measureFigures(tests), available };
}

/**
 * Compares an attempt's message count and availability with those of the baseline challenge `id`.
 */
export function compareAttempts(
  current: Attempt,
  baseline: Attempt | undefined,
  id: string,
): string[] {
  const { messagesPerOperation: messages = 0, available = 0 } = current;
  const currentText = `${messages.toFixed(2)} messages per operation, ${(100 * available).toFixed(1)}% availability`;
  if (!baseline) return [`${currentText}. Run challenge ${id} to get a baseline for comparison.`];
  const { messagesPerOperation = 0, available: baselineAvailability = 0 } = baseline;
  const baselineText = `Challenge ${id} had ${messagesPerOperation.toFixed(2)} messages per operation and ${(100 * baselineAvailability).toFixed(1)}% availability`;
  const isBetter = messages < 0.9 * messagesPerOperation;
  return [
    `${currentText}. ${baselineText}.${isBetter ? '' : ' The goal of this challenge is to send far fewer messages.'}`,
  ];
}
