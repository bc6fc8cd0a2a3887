import { InvalidArgumentError, Option } from 'commander';

/** The default host of `maelstate serve`. */
export const DEFAULT_HOST = '127.0.0.1';
export const DEFAULT_PORT = 8180;
const DEFAULT_URL = `ws://${DEFAULT_HOST}:${DEFAULT_PORT}`;

/**
 * Creates the `--inspect` option.
 *
 * @param variable The environment variable that also sets the option, if any.
 */
export function createInspectOption(variable?: string): Option {
  const option = new Option(
    '--inspect [url]',
    'stream inspection events to "maelstate serve" or another WebSocket viewer',
  )
    .preset(DEFAULT_URL)
    .argParser(parseUrl);
  return variable ? option.env(variable) : option;
}

/**
 * Validates a WebSocket URL. An empty string, such as an empty environment variable, disables
 * inspection.
 *
 * @throws InvalidArgumentError if the value isn't a `ws:` or `wss:` URL.
 */
function parseUrl(text: string): string {
  if (text === '') return text;
  if (URL.canParse(text) && ['ws:', 'wss:'].includes(new URL(text).protocol)) return text;
  throw new InvalidArgumentError(`It must be a WebSocket URL, such as ${DEFAULT_URL}.`);
}
