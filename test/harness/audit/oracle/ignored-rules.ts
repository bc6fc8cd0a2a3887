import { distinct, sum } from './facts.ts';
import { isAbout, isSameSet, rule, type Rule, toNodes } from './rule.ts';

/**
 * The statements about the transitions that events took or didn't take. The faulty node's
 * guard rejects every `push` from n0, and its state `napping` has no transition for `push`.
 */
export const IGNORED_RULES: Rule[] = [
  rule(
    '(?:NODES|NUMBER nodes) handled NUMBER "(push|ack|pull)" messages?( in state up: \\[guard\\]|:) enqueueActions',
    ({ facts, summary }, nodes, nodeCount, count, type, place) => {
      const delivered = facts.messages.filter(
        ({ body, arrivals }) => body.type === type && arrivals.length > 0,
      );
      const receivers = distinct(delivered.map(({ dest }) => dest));
      const arrivals = sum(delivered.map((message) => message.arrivals.length));
      // A node doesn't handle every message that arrives if it ignores some, or is killed or paused.
      const isExact = facts.faults.length === 0 && !/ ignored \d/.test(summary);
      const claimed = nodes ? toNodes(nodes).length : Number(nodeCount);
      return (
        (type === 'push') === (place !== ':') &&
        toNodes(nodes).every((node) => receivers.includes(node)) &&
        (isExact
          ? Number(count) === arrivals && claimed === receivers.length
          : Number(count) <= arrivals && claimed <= receivers.length)
      );
    },
  ),
  rule(
    '(?:NODES|NUMBER nodes) ended in state (up|napping)',
    ({ facts, summary }, nodes, nodeCount, state) =>
      (nodes ? isSameSet(toNodes(nodes), facts.nodes) : Number(nodeCount) === facts.nodes.length) &&
      (state === 'napping') === / ignored .* napping/.test(summary),
  ),
  rule(
    'NODES ignored NUMBER "push" messages? in state (?:(up, because no guard passed)|napping, because no active state has a transition for that type)',
    ({ facts }, nodes, count, isGuarded) => {
      const pushes = facts.messages.filter(
        ({ src, body }) => body.type === 'push' && (!isGuarded || src === 'n0'),
      );
      const receivers = pushes.map(({ dest }) => dest);
      return (
        Number(count) === sum(pushes.map(({ arrivals }) => arrivals.length)) &&
        isSameSet(toNodes(nodes), receivers)
      );
    },
  ),
  rule(
    'The "after" timer NUMBER in state up fired on NODE at TIME, but no guard passed, and it never started again\\. It also stopped on NUMBER other nodes?\\. To keep it running, add a transition without a guard that restarts it',
    ({ facts }, ms, node, time, others) => {
      const init = facts.messages.find(({ dest, body }) => dest === node && body.type === 'init')!;
      return (
        isAbout(time, init.arrivals[0]! + Number(ms) / 1000) &&
        Number(others) === facts.nodes.length - 1 &&
        !facts.messages.some(({ body }) => body.type === 'push')
      );
    },
  ),
];
