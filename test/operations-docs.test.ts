import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { errorCodes, isDefinite } from '../src/node/wire/error-codes.ts';
import { toMetrics } from '../src/service/common/metric.ts';
import { parseCodeBlocks } from './support/markdown.ts';

const root = join(import.meta.dirname, '..');
const read = (path: string) => readFileSync(join(root, path), 'utf8');

/** The product's TypeScript source, concatenated. */
const source = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.ts') && !file.startsWith('site'))
  .map((file) => read(join('src', file)))
  .join('\n');

/** Returns the distinct values of the pattern's first group, sorted. */
function findAll(text: string, pattern: RegExp): string[] {
  return [...new Set(Array.from(text.matchAll(pattern), ([, value = '']) => value))].toSorted();
}

/** Returns the rows of a page's tables whose first cell matches, as cells without backticks. */
function findRows(page: string, firstCell: RegExp): string[][] {
  return findAll(read(page), /^\|(.*)\|$/gm)
    .map((row) => row.split('|').map((cell) => cell.trim().replaceAll('`', '')))
    .filter(([cell = '']) => firstCell.test(cell));
}

describe('the metrics reference', () => {
  const page = 'docs/reference/metrics.md';

  test('lists exactly the metrics in the source, with their types', () => {
    const typesByName = new Map(
      findRows(page, /^(maelstate|process)_/).map(([name, type]) => [name, type]),
    );
    const [table = ''] = findAll(read('src/service/common/metric.ts'), /HELP = \{([^]*?)\n\};/g);
    const listed = toMetrics(
      Object.fromEntries(findAll(table, /^ {2}(\w+):/gm).map((key) => [key, 0])),
    );
    const spelledOut = findAll(source, /name(?: =|:) '((?:maelstate|process)_\w+)'/g);
    const names = [...listed.map(({ name }) => name), ...spelledOut];
    expect([...typesByName.keys()].toSorted()).toEqual(names.toSorted());
    expect(listed.filter(({ name, type }) => typesByName.get(name) !== type)).toEqual([]);
  });

  test('lists exactly the alerts in alerts.yml, with their durations', () => {
    const rules = read('src/service/alerts.yml').split('- alert: ').slice(1);
    const alerts = rules.map((rule) => [
      /^\w+/.exec(rule)?.[0],
      /^ +for: (\w+)/m.exec(rule)?.[1] ?? '',
    ]);
    const rows = findRows(page, /^([A-Z][a-z]+){2,}$/).map(([name, , duration]) => [
      name,
      duration,
    ]);
    expect(Object.fromEntries(rows)).toEqual(Object.fromEntries(alerts));
  });
});

test('the error reference lists exactly the standard error codes and whether each is definite', () => {
  const rows = findRows('docs/reference/errors.md', /^\d+$/).filter((cells) => cells.length > 2);
  const codes = Object.entries(errorCodes).map(([name, code]) => [
    String(code),
    name,
    isDefinite(code) ? 'Yes' : 'No',
  ]);
  expect(rows.map((cells) => cells.slice(0, 3)).toSorted()).toEqual(codes.toSorted());
});

test('the configuration reference lists exactly the MAELSTATE_ and NATS_ variables in the source', () => {
  const variable = /\b((?:MAELSTATE|NATS)_[A-Z_]+)\b/g;
  const rows = findRows('docs/reference/configuration.md', /^(MAELSTATE|NATS)_/);
  const documented = findAll(rows.map(([names]) => names).join(), variable);
  expect(documented).toEqual(findAll(source, variable));
});

test('every message that the troubleshooting guides quote occurs in the source', () => {
  const messages = ['docs/how-to/troubleshooting.md', 'docs/how-to/operations/troubleshooting.md']
    .flatMap((page) => parseCodeBlocks(read(page)))
    .filter(({ language }) => language === 'log')
    .flatMap(({ text }) => text.split('\n'));
  // Join string literals that continue on the next line.
  const strings = source.replaceAll(/['`] \+\s+['`]/g, '');
  const isMissing = (message: string) => message.split('…').some((part) => !strings.includes(part));
  expect(messages.length).toBeGreaterThan(30);
  expect(messages.filter(isMissing)).toEqual([]);
});
