import { execFileSync } from 'node:child_process';
import { describe, expect, it } from '@jest/globals';
import { quoteForShell, splitWords } from '../../src/bundler/launch/shell-words.ts';
import fc from '../support/fast-check.ts';

/**
 * Ordinary characters, whitespace, and shell quoting characters. Excludes characters that trigger
 * expansion or execution.
 */
const character = fc.constantFrom(...'ab/-="\'\\ \té');
const command = fc.string({ unit: character, maxLength: 12 });

const trySplit = (split: (text: string) => string[], text: string) => {
  try {
    return split(text);
  } catch {
    return undefined;
  }
};

describe('splitWords', () => {
  it('splits a command into the same words as sh', () => {
    const commands = fc.sample(command, { seed: 1, numRuns: 500 });
    const split = commands.map((text) => trySplit(splitWords, text));
    const validCommands = commands.filter((_, index) => split[index]);
    const script = validCommands
      .map((text) => `printf '%s\\0' ${text}\nprintf '\\n\\0'\n`)
      .join('');
    const printed = execFileSync('sh', ['-c', script], { encoding: 'utf8' });
    const words = printed.split('\n\0').slice(0, -1);
    const expected = validCommands.map((text) => {
      const commandWords = splitWords(text);
      return commandWords.length === 0 ? '\0' : commandWords.map((word) => `${word}\0`).join('');
    });
    expect(words).toEqual(expected);
    expect(validCommands.length).toBeGreaterThan(100);
  });

  it('recovers the words that quoteForShell quoted', () => {
    fc.assert(
      fc.property(fc.array(fc.string({ unit: character })), (words) => {
        expect(splitWords(words.map(quoteForShell).join(' '))).toEqual(words);
      }),
    );
  });

  it.each(["python3 'a b.py", 'sh "a', 'sh a\\'])(
    'rejects an unterminated quote or trailing backslash: %s',
    (text) => {
      expect(() => splitWords(text)).toThrow(/Unterminated quote or trailing backslash in command/);
    },
  );
});
