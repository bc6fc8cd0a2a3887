import type { Facts } from './facts.ts';

/** What a sentence can refer to. */
export interface Context {
  facts: Facts;
  /** The label of the sentence's row, `headline`, or `report`. */
  label: string;
  /** The whole terminal summary. */
  summary: string;
  /** The whole line that has the sentence. */
  line?: string;
}

/** A form of sentence, and a test of its captured parts. Advice has no test. */
export interface Rule {
  pattern: RegExp;
  isTrue: (context: Context, ...parts: string[]) => boolean | Promise<boolean>;
}

const PLACEHOLDERS: Record<string, string> = {
  NODES: String.raw`(n\d+(?:(?:,? | and | or )n\d+)*)`,
  NODE: String.raw`(n\d+)`,
  VALUES: String.raw`((?:"?\d+"?|null)(?:(?:, | and )(?:"?\d+"?|null))*(?: more)?)`,
  NUMBER: String.raw`(-?\d+(?:\.\d+)?)`,
  TIME: String.raw`(\d+\.\d+) s`,
  TEXT: '(.+)',
};

/** Defines a rule. The pattern can contain the placeholders above, and must end at a period. */
export function rule(source: string, isTrue: Rule['isTrue'] = () => true): Rule {
  const expanded = source.replaceAll(/[A-Z]{4,}/g, (name) => PLACEHOLDERS[name] ?? name);
  return { pattern: new RegExp(`^(?:${expanded})(?:\\. |\\.?$)`, 'u'), isTrue };
}

export const toNodes = (text = ''): string[] => text.match(/n\d+/g) ?? [];

export const isSameSet = (a: unknown[], b: unknown[]) =>
  a.every((item) => b.includes(item)) && b.every((item) => a.includes(item));

/** Returns whether a number rounds to the text. */
export function isAbout(text: string, number: number): boolean {
  const decimals = text.split('.')[1]?.length ?? 0;
  return Math.abs(Number(text) - number) <= 0.5 * 10 ** -decimals + 1e-5;
}

/** Parses a list such as `1, 2 and 5 more`. */
export function toSample(text: string): { values: unknown[]; count: number } {
  const [, listed, more = 0] = /^(.*?)(?: and (\d+) more)?$/.exec(text)!;
  const values = listed!.split(/, | and /).map((item) => JSON.parse(item));
  return { values, count: values.length + Number(more) };
}

/** Parses a count that can be a word, as in `A value` or `The only value`. */
export const toCount = (text: string) => Number(/\d+/.exec(text)?.[0] ?? 1);
