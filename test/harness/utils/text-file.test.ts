import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from '@jest/globals';
import { readText } from '../../../src/harness/utils/text-file.ts';

const directory = mkdtempSync(join(tmpdir(), 'text-file-'));
afterAll(() => rmSync(directory, { recursive: true }));

function read(bytes: Uint8Array): string {
  const file = join(directory, 'file');
  writeFileSync(file, bytes);
  return readText(file);
}

/** Longer than one read chunk, so chunk boundaries split multibyte characters. */
const text = `{"a": "é€😀"}\n${'x€😀\n'.repeat(20_000)}`;

describe('readText', () => {
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a BOM', Buffer.from(`\uFEFF${text}`)],
    ['CRLF line endings', Buffer.from(text.replaceAll('\n', '\r\n'))],
  ])('decodes %s', (_, bytes) => {
    expect(read(bytes) === text).toBe(true);
  });

  it('returns an empty string for an empty file', () => expect(read(Buffer.of())).toBe(''));

  it.each([
    ['Latin-1', Buffer.from('{"a": "é"}', 'latin1')],
    ['a truncated character', Buffer.from('€').subarray(0, 2)],
    ['UTF-16', Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['gzip', gzipSync(text)],
  ])('rejects %s with an explanation', (_, bytes) => {
    expect(() => read(bytes)).toThrow('is not UTF-8 text. Decompress it, or save it as UTF-8.');
  });

  it('rejects a missing file and a directory', () => {
    expect(() => readText(join(directory, 'none'))).toThrow(/none does not exist$/);
    expect(() => readText(directory)).toThrow(/is a directory, not a file$/);
  });
});
