/**
 * Returns the 1-based line of the error in invalid JSON. V8 omits the position from some of its
 * messages, so this searches for the first line after which the text can't be completed.
 */
export function findSyntaxErrorLine(text: string): number {
  const lines = text.trimEnd().split('\n');
  let [low, high] = [1, lines.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (isJsonPrefix(`${lines.slice(0, middle).join('\n')}\n`)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function isJsonPrefix(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch (error) {
    const { message } = error as SyntaxError;
    return message.startsWith('Unexpected end') || message.includes(`position ${text.length}`);
  }
}
