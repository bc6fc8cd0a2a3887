import { sum } from './facts.ts';
import { isAbout, isSameSet, rule, type Rule, toNodes } from './rule.ts';

/**
 * The statements about events that took no transition, in runs without faults. The faulty node's
 * guard rejects every `push` from n0, and its state `napping` has no transition for `push`.
 */
export const IGNORED_RULES: Rule[] = [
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
