/** Matches a V8 stack frame that has a position, with or without a function name. */
const FRAME = /^\s+at (?:async )?(?:.*? \((?<named>.+):\d+\)|(?<bare>.+):\d+)(?: \{)?$/;

/** Matches the files that can contain this module: its source, and the chunks of the package. */
const OWN_FILE = /^(.*\/)(?:src\/node\/wire\/|dist\/(?:shared\/|for-bundles\/|maelstate-))[^/]+$/;

/** Matches locations in Node.js, in installed packages, in evaluated code, and in web pages. */
const FOREIGN_LOCATION =
  /^(?:node:|https?:|eval at |<anonymous>)|(?:^|\/)node_modules\/|\.html\b[^/]*$/;

/** Matches the frames outside a simulated node, such as the test that sent it a request. */
const CALLER_FRAMES = /^\s+at (?:\S+\.)?runInSandbox [^]*/m;

/** Limits the search, because causes can form a cycle. */
const MAX_CAUSES = 5;

/**
 * Returns the `file:line` of the first stack frame of an error that is in the user's code, or
 * `undefined` if there is none.
 */
export function findUserFrame(error: unknown): string | undefined {
  return getFrameLocation(listUserFrames(error)[0] ?? '');
}

/**
 * Formats any thrown value as its whole message, followed by its stack frames in the user's code,
 * one per line.
 */
export function describeThrown(error: unknown): string {
  return [formatThrown(error), ...listUserFrames(error)].join('\n');
}

/** Splits a description that ends with stack frames into a one-line message and those frames. */
export function splitDescription(description: string): { message: string; frames: string[] } {
  const lines = description.split('\n');
  const frames = lines.splice(lines.findLastIndex((line) => !/^\s+at /.test(line)) + 1);
  const message = lines
    .map((line) => line.trim())
    .filter(Boolean)
    .join(' ');
  return { message, frames: frames.filter(isUserFrame) };
}

/** Returns the `file:line` of one line of a stack trace, or `undefined` if it isn't a frame. */
export function getFrameLocation(line: string): string | undefined {
  const { named, bare } = FRAME.exec(line)?.groups ?? {};
  const location = named ?? bare;
  if (!location?.startsWith('file://')) return location;
  const path = location.replace(/^file:\/\/(?:\/(?=[A-Z]:))?/, '');
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}

/** Returns whether a line of a stack trace is a frame outside Node.js, libraries, and maelstate. */
export function isUserFrame(line: string): boolean {
  const location = getFrameLocation(line)?.replaceAll('\\', '/');
  if (location === undefined || FOREIGN_LOCATION.test(location)) return false;
  ownDirectories ??= findOwnDirectories();
  return !ownDirectories.some((directory) => location.startsWith(directory));
}

let ownDirectories: string[] | undefined;

/**
 * Finds maelstate's code, which isn't in `node_modules` if the package is linked or cloned. Unlike
 * `import.meta`, a stack trace names the original file in a bundle that has a source map.
 */
function findOwnDirectories(): string[] {
  const location = new Error().stack?.split('\n').map(getFrameLocation).find(Boolean) ?? '';
  const root = OWN_FILE.exec(location.replaceAll('\\', '/'))?.[1];
  return root === undefined ? [] : [`${root}src/`, `${root}dist/`];
}

/** If a library wrapped the user's error, the frames come from the cause. */
function listUserFrames(error: unknown, depth = 0): string[] {
  const { stack, message, cause } = Object(error) as Partial<Error>;
  if (typeof stack !== 'string' || depth > MAX_CAUSES) return [];
  // The message can quote another stack trace.
  const trace = typeof message === 'string' ? stack.replace(message, '') : stack;
  const frames = trace.replace(CALLER_FRAMES, '').split('\n').filter(isUserFrame);
  return frames.length > 0 ? [...new Set(frames)] : listUserFrames(cause, depth + 1);
}

function formatThrown(error: unknown): string {
  try {
    const text = String(error);
    return text === '[object Object]' ? JSON.stringify(error) : text;
  } catch {
    return 'a value that cannot be printed';
  }
}
