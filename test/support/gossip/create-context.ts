import { nodeInput } from 'maelstate/testing';
import {
  type ReplicatedValue,
  usesClock,
} from '../../../src/replication/gossip/crdts/replicated-values.ts';
import { createGossipContext } from '../../../src/replication/gossip/machine/context.ts';
import { plainRules } from '../../../src/replication/gossip/machine/plain-rules.ts';
import { mapRules } from '../../../src/replication/gossip/map/map-rules.ts';

/** Returns the initial context of a gossip node. */
export function createContext(value: ReplicatedValue<any, any>, input: object): any {
  const rules = usesClock(value.nothing) ? mapRules : plainRules;
  return createGossipContext(nodeInput(input), value, rules, 600);
}
