import { styleFor } from './screen.ts';
import type { EndpointId } from '../../node/wire/message.ts';

const COLORS = ['cyan', 'magenta', 'yellow', 'green', 'blue', 'red'] as const;

/** Creates a function that prints a node's stderr, prefixing each line with the node ID. */
export function createStderrPrinter(): (node: EndpointId, chunk: Buffer | string) => void {
  const unfinished = new Map<EndpointId, string>();
  return (node, chunk) => {
    const lines = ((unfinished.get(node) ?? '') + String(chunk)).split('\n');
    unfinished.set(node, lines.pop() as string);
    const color = COLORS[Number(node.slice(1)) % COLORS.length] ?? 'cyan';
    const name = styleFor(process.stderr, color, node);
    for (const line of lines) process.stderr.write(`${name}  ${line}\n`);
  };
}
