import { expect, it } from '@jest/globals';
import type { AnyStateMachine } from 'xstate';
import { LINK_RULES } from '../../../src/harness/model-checker/search/network-model.ts';
import { StubbornLinks } from '../../../src/harness/model-checker/search/stubborn-links.ts';
import { some } from '../../support/runs.ts';
import { abd } from './models/abd.ts';
import { paxos } from './models/paxos.ts';
import { createTransitionFunction, searchAll } from './models/search-all.ts';
import { getNodeStates } from '../../../src/harness/model-checker/search/cluster-state.ts';

/** Stubborn links with an injected bug: they never resend earlier replies. */
class NoReplyLinks extends StubbornLinks {
  override addAutomaticReplies(): void {}
}

const models: [string, AnyStateMachine, number][] = [
  ['the ABD register', abd(2), 4],
  ['Paxos', paxos(3), 5],
];

it.each(some(models, 1))(
  'stubborn links reach every node state of %s that unordered links reach',
  (_name, machine, nodes) => {
    const transitions = createTransitionFunction(machine, nodes);
    const createIdleClients = () => ({
      getEnabledRequests: () => [],
      getNextHistory: (history: number) => history,
    });
    const listNodeStates = (
      links: 'unordered' | 'stubborn',
      stubbornLinks?: typeof StubbornLinks,
    ) => {
      const search = searchAll(
        transitions,
        nodes,
        LINK_RULES[links],
        createIdleClients,
        stubbornLinks,
      );
      return Array.from({ length: search.count }, (_, number) =>
        getNodeStates(search.read(number)).join(),
      );
    };
    const found = listNodeStates('unordered');
    const countMissing = (others: readonly string[]) => {
      const reached = new Set(others);
      return found.filter((cluster) => !reached.has(cluster)).length;
    };
    expect(countMissing(listNodeStates('stubborn'))).toBe(0);
    expect(countMissing(listNodeStates('stubborn', NoReplyLinks))).toBeGreaterThan(0);
  },
);
