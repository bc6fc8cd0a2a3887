import { stringifyExact } from '../../node/wire/exact-json.ts';
import type { CheckerSummaryLine, CheckResult } from './checker.ts';
import type { Evidence, Finding } from './finding.ts';

/** Returns why a value can't be serialized as JSON, or `undefined` if it can. */
export function findJsonProblem(value: unknown): string | undefined {
  try {
    JSON.stringify(value);
    return undefined;
  } catch (error) {
    return String(error);
  }
}

/** Returns the value itself if it can be serialized as JSON. Otherwise, bigints become strings. */
function toJson(value: unknown): unknown {
  if (!findJsonProblem(value)) return value;
  try {
    return JSON.parse(
      JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? String(part) : part)),
    );
  } catch {
    return '(not JSON)';
  }
}

/** Formats any value as JSON text, or as `undefined`. */
export const formatAsJson = (value: unknown): string => String(stringifyExact(toJson(value)));

const toText = (value: unknown) => (typeof value === 'string' ? value : formatAsJson(value));
const toList = (value: unknown): unknown[] =>
  typeof value === 'object' && Symbol.iterator in Object(value) ? [...(value as [])] : [value];
const toJsonFields = (fields: object) =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, toJson(value)]));

/**
 * Converts the descriptive parts of a custom checker's result to their declared types. A wrong type
 * there isn't an error, because the verdict doesn't depend on it, and some tools never show it.
 */
export function toPrintableResult(
  { findings, success, figures, summary, slowest }: CheckResult,
  { module }: { module?: string },
): CheckResult {
  return {
    findings: findings.map((finding) => (finding.count ? toPrintableFinding(finding) : finding)),
    ...(success !== undefined && success !== null && { success: toText(success) }),
    // Only a command loads a module, and saves the figures. `simulate()` returns them unchanged.
    ...(figures && { figures: module ? toJsonFields(figures) : figures }),
    ...(summary && { summary: toList(summary).map(toSummaryLine) }),
    ...(slowest && { slowest: toJson(slowest) as typeof slowest }),
  };
}

function toSummaryLine(line: unknown): CheckerSummaryLine {
  const [label, text = '', ...rest] = Array.isArray(line) ? line : ['summary', line];
  return [toText(label), toText(text), ...(rest.map(toJson) as [])];
}

function toPrintableFinding(finding: Finding): Finding {
  const { type, problem, maelstrom, strict, count, evidence } = finding;
  const copy: Finding = {
    ...toJsonFields(finding),
    type: toText(type),
    problem: toText(problem ?? 'The checker found a violation'),
    maelstrom: toJson(maelstrom) as typeof maelstrom,
    strict: toJson(strict) as typeof strict,
    count: Number(count),
    evidence: toList(evidence).map(toEvidence),
  };
  for (const field of ['sentence', 'name'] as const) {
    if (finding[field]) copy[field] = toText(finding[field]);
    else delete copy[field];
  }
  return copy;
}

function toEvidence(item: unknown): Evidence {
  const fields = typeof item === 'bigint' ? { value: item } : (item ?? {});
  const evidence = (findJsonProblem(fields) ? toJsonFields(fields) : fields) as Evidence;
  const sentences = ['why', 'precededBy', 'asks']
    .filter((field) => evidence[field] !== undefined)
    .map((field) => [field, toList(evidence[field] ?? []).map(toText)]);
  return sentences.length > 0 ? { ...evidence, ...Object.fromEntries(sentences) } : evidence;
}
