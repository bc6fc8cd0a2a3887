import { Type } from 'typebox';
import { Suspicion } from '../../checkers/finding.ts';
import type { Checker } from '../../checkers/checker.ts';
import type { Settings } from './settings.ts';

/**
 * The `maxStaleness` setting. By default, as in Maelstrom, reads may be stale for any length of
 * time.
 */
export const stalenessSettings = {
  maxStaleness: Type.Number({
    title: 'ms',
    minimum: 0,
    description:
      'maximum time that an acknowledged value may be missing from reads (default: no limit)',
  }),
};

/**
 * Extends a checker to report reads that were stale for longer than `maxStaleness`, if that setting
 * is present.
 */
export function limitStaleness(checker: Checker, { maxStaleness }: Settings): Checker {
  if (maxStaleness === undefined) return checker;
  const conclude = checker.conclude.bind(checker);
  return Object.assign(checker, {
    conclude(...args: Parameters<Checker['conclude']>) {
      const result = conclude(...args);
      const ms = result.slowest?.ms ?? 0;
      const stale = new Suspicion('stale', 'Reads were stale for longer than the allowed time.');
      const sentence = `A value was missing from reads for ${ms} ms, which exceeds the --max-staleness limit of ${String(maxStaleness)} ms`;
      if (ms > Number(maxStaleness)) stale.add({ ms }, sentence);
      return { ...result, findings: [...result.findings, stale] };
    },
  });
}
