// `service-nodes.slow.test.ts` configures the nodes in this directory through the environment.

/** The Maelstrom service that the node uses. */
export const service = process.env.SERVICE;

/** The name of the node's bug, if it has one. */
export const bug = process.env.BUG;

/** Returns the new number of requests. Crashes on the third request if the test asks for a crash. */
export function countRequest(count = 0) {
  if (count === 0) process.stderr.write('first request\n');
  if (count === 2 && process.env.ENDING === 'crash') throw new Error('planned crash');
  return count + 1;
}
