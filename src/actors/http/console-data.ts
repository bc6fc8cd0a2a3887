import type { PageChart } from '../../diagram/page-chart.ts';
import type { ActorDetails } from '../api/follow-actor.ts';
import type { MachineDescription } from '../queries/describe-machine.ts';

export { CLIENT_HEADER, NUMBER_HEADER } from '../../service/common/headers.ts';
export type { Traffic } from '../queries/traffic.ts';
export type { ActorCounts } from '../queries/count-actors.ts';
export type {
  ActorDetails,
  ActorHistory,
  HistoryEntry,
  UndeliveredEvent,
} from '../api/follow-actor.ts';

/** The data embedded in the HTML of the web console. */
export interface ConsoleData extends MachineDescription {
  /** The machine's name. */
  name: string;
  layout: PageChart | undefined;
  /** Console paths of the other machines in the same application, by machine name. */
  links: Record<string, string>;
}

/** One row of the web console's actor list. */
export interface ConsoleActor {
  id: string;
  value: unknown;
  status: string;
  error?: string;
  /** Why the actor can't be migrated to the current machine version, and how to fix that. */
  waits?: string;
  /** The start of the actor's context, as JSON. */
  excerpt: string;
  changedAt?: string;
  /** The running invocations, if the actor is `stuck`. */
  running?: ActorDetails['running'];
}
