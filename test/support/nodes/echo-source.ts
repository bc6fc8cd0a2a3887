import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const source = readFileSync(join(import.meta.dirname, '../../../machines/echo/echo.ts'), 'utf8');

/** Returns the source of an echo node that replies with the value of an expression. */
export const createEchoSource = (expression: string): string =>
  source.replace('event.body.echo', expression);
