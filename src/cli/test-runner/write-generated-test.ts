import { createHash } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { GENERATED_MARKER } from '../../bundler/typescript/generated-tests.ts';
import { writeText } from '../../harness/utils/text-file.ts';

const FOOTER = `${GENERATED_MARKER}, which may replace this file until you edit it. Checksum: `;

const withFooter = (code: string) =>
  `${code}${FOOTER}${createHash('sha256').update(code).digest('hex').slice(0, 8)}\n`;

function isReplaceable(file: string): boolean {
  if (!existsSync(file)) return true;
  if (!statSync(file).isFile()) return false;
  const text = readFileSync(file, 'utf8');
  return text === withFooter(text.slice(0, text.lastIndexOf(FOOTER)));
}

/** Writes `STEM.test.ts`, or a numbered file if the user wrote or edited that one. Returns its path. */
export function writeGeneratedTest(stem: string, code: string): string {
  let file = `${stem}.test.ts`;
  for (let number = 2; !isReplaceable(file); number++) file = `${stem}-${number}.test.ts`;
  writeText(file, withFooter(code));
  return file;
}
