import { styleText } from 'node:util';
import type { Screen, Tone } from '../../harness/results/summary/screen.ts';

type Format = Parameters<typeof styleText>[0];

const formats = {
  valid: ['bold', 'inverse', 'green'],
  invalid: ['bold', 'inverse', 'red'],
  unknown: ['bold', 'inverse', 'yellow'],
  strong: ['bold'],
  good: ['green'],
  bad: ['red'],
  doubt: ['yellow'],
  name: ['dim'],
} as const satisfies Record<Tone, Format>;

/**
 * Standard output, with the terminal's width. Uses color unless `NO_COLOR` or `--no-color` is set.
 */
export const stdoutScreen: Screen = createScreen(process.stdout);

/** Wraps a stream in the `Screen` interface. */
export function createScreen(stream: NodeJS.WriteStream): Screen {
  return {
    get width() {
      return stream.isTTY ? stream.columns : undefined;
    },
    paint: (tone, text) => styleFor(stream, [...formats[tone]], text),
  };
}

/** Styles text if its stream supports color. By default, `styleText` checks stdout instead. */
export function styleFor(stream: NodeJS.WriteStream, format: Format, text: string): string {
  const supportsColor = stream.isTTY && stream.hasColors();
  return supportsColor ? styleText(format, text, { validateStream: false }) : text;
}

/** Disables color for this process and its children. */
export function disableColor(): void {
  process.env.NO_COLOR = '1';
  delete process.env.FORCE_COLOR;
}
