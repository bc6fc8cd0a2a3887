/** Migration hints for the exports, commands, and flags that have been removed. */
const MIGRATION_HINTS: Readonly<Record<string, string>> = {
  setupNode:
    'Use the setup function from XState and pass the protocol as schemas: setup({ schemas: protocol, … }).',
  disk: "Use emit({ type: 'disk.append', records }) to persist records.",
  wire: "Use emit({ type: 'send', dest, body }) to send a message, or reply() to reply to a request.",
  merge: 'Use explore --nats to distribute runs across hosts and combine the results.',
  '--shard': 'Use --nats to distribute runs across hosts and combine the results.',
  '--gossip':
    'Nodes now always send each peer only new values. Use --staleness to set the propagation time.',
  '--gossip-interval': 'Use --staleness to set how quickly a value reaches all nodes.',
  '--overlay':
    'Nodes now choose the overlay automatically. Use --staleness to set the propagation time.',
  '--gather': 'Omit this option. Messages are no longer delayed for batching.',
};

/** Captures the name in Commander's `unknown option '--x'`, or in the bundler's `"x" is not exported`. */
const UNKNOWN_NAME = /(?:unknown (?:option|command) '|^")([\w-]+)/m;

/**
 * Appends a migration hint to an error message about an unknown name, if a build before 0.1.0
 * supported that name.
 */
export function addRemovedNameHint(errorMessage: string): string {
  const name = UNKNOWN_NAME.exec(errorMessage)?.[1] ?? '';
  if (!Object.hasOwn(MIGRATION_HINTS, name)) return errorMessage;
  return `${errorMessage.trimEnd()}\n${name} has been removed. ${MIGRATION_HINTS[name]}\n`;
}
