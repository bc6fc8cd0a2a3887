import type { AnyStateMachine } from 'xstate';
import { linKvWorkload } from '../../../../src/harness/workloads/builtin/lin-kv.ts';
import type { TransitionFunction } from '../../../../src/harness/model-checker/model/transition-function.ts';
import { ClientHistories } from '../../../../src/harness/model-checker/properties/client-histories.ts';
import {
  LINK_RULES,
  type LinkRules,
} from '../../../../src/harness/model-checker/search/network-model.ts';
import type { StateSearch } from '../../../../src/harness/model-checker/search/state-search.ts';
import { createTransitionFunction, searchAll } from './search-all.ts';

/** A message stays in flight until its delivery has an effect, as in Stateright. */
const PATIENT_LINKS: LinkRules = { ...LINK_RULES.unordered, keepsIgnored: true };

/**
 * Explores a replicated register with two clients, as Stateright's tests do.
 *
 * @param links A value of `--links` to use instead of `PATIENT_LINKS`.
 * @returns The search and the checker's findings for all histories.
 */
export function searchRegister(
  machine: AnyStateMachine,
  servers: number,
  links?: keyof typeof LINK_RULES,
): { search: StateSearch; findings: unknown[] } {
  let histories: ClientHistories | undefined;
  const search = searchAll(
    createTransitionFunction(machine, servers + 2),
    servers + 2,
    links ? LINK_RULES[links] : PATIENT_LINKS,
    (transitions) => {
      const recorder = (histories = createHistories(transitions, servers));
      const getOperationIndex = (node: number, type: string) =>
        2 * (node - servers) + (type === 'read' || type === 'value' ? 1 : 0);
      return {
        getEnabledRequests: () => [],
        getNextHistory: (before, event, outcome) => {
          let history = before;
          const received = transitions.events.get(event);
          const node = transitions.events.getTargetNode(event);
          if ('body' in received && node >= servers) {
            const { type, value } = received.body;
            const reply = type === 'value' ? { type: 'read_ok', value } : { type: 'write_ok' };
            const client = `c${getOperationIndex(node, type)}`;
            history = recorder.recordReply(history, client, { ...reply, in_reply_to: 1 });
          }
          for (const message of transitions.events.messageLists.getTuple(outcome.sent)) {
            const { src, body } = transitions.events.getMessage(message);
            const client = Number(src.slice(1));
            if (client >= servers)
              history = recorder.recordRequest(
                history,
                getOperationIndex(client, body.type),
                `c${getOperationIndex(client, body.type)}`,
                client,
              );
          }
          return history;
        },
      };
    },
  );
  const historyIds = Array.from({ length: histories?.count ?? 0 }, (_, history) => history);
  return {
    search,
    findings: historyIds.flatMap((history) => histories?.checkHistory(history) ?? []),
  };
}

/** Creates the histories for two clients that each write once and then read. */
function createHistories(transitions: TransitionFunction, servers: number): ClientHistories {
  const operations = [servers, servers + 1].flatMap((node) => [
    { f: 'write', value: [0, `value of n${node}`] },
    { f: 'read', value: [0, null] },
  ]);
  return new ClientHistories(transitions.events, linKvWorkload, operations);
}
