import { useRef, useState } from 'preact/hooks';
import type { ConsoleActor } from '../../../actors/http/console-data.ts';
import { buildActorUrl, sendActorMutation, RequestRejectedError } from './api.ts';

/** The progress or result of retrying a group of failed actors. */
export interface BulkRetry {
  isRunning: boolean;
  /** URL of the list in which the retry was started. */
  list: string;
  ids: ReadonlySet<string>;
  /** Number of actors that the server has resumed so far. */
  resumed: number;
  /** One error message for each retry request that the server rejected. */
  rejections: readonly string[];
  /** The error that aborted the bulk retry, if any. */
  problem?: string;
}

/** Starts bulk retries and tracks the most recent one. */
export interface BulkRetryController {
  last: BulkRetry | undefined;
  /**
   * Returns whether this specific failure was already retried. A stale poll result may still list
   * it.
   */
  isRetried: (actor: ConsoleActor) => boolean;
  /** Returns whether the actor was part of the last bulk retry and then failed again. */
  hasFailedAgain: (actor: ConsoleActor) => boolean;
  /**
   * Retries the actors sequentially, to avoid overloading a dependency that just recovered. Does
   * nothing if a bulk retry is in progress.
   */
  retryAll: (actors: readonly ConsoleActor[], list: string) => Promise<void>;
}

/** Returns the bulk retry controller for the actors of the named machine. */
export function useBulkRetry(name: string): BulkRetryController {
  const [last, setLast] = useState<BulkRetry | undefined>(undefined);
  const isBusy = useRef(false);
  /** The failure time of each retried actor, by ID. A different time indicates a new failure. */
  const retriedFailureTimes = useRef(new Map<string, string | undefined>());
  const retryAll = async (actors: readonly ConsoleActor[], list: string) => {
    if (isBusy.current) return; // a double click can arrive before the button is disabled
    isBusy.current = true;
    let retry: BulkRetry = {
      isRunning: true,
      list,
      ids: new Set(actors.map(({ id }) => id)),
      resumed: 0,
      rejections: [],
    };
    const update = (changes: Partial<BulkRetry>) => setLast((retry = { ...retry, ...changes }));
    update({});
    for (const { id, changedAt } of actors) {
      try {
        await sendActorMutation(`${buildActorUrl(name, id)}/retry`, { method: 'POST' });
        retriedFailureTimes.current.set(id, changedAt);
        update({ resumed: retry.resumed + 1 });
      } catch (error) {
        const { message } = error as Error;
        if (error instanceof RequestRejectedError)
          update({ rejections: [...retry.rejections, message] });
        else update({ problem: message });
        if (retry.problem !== undefined) break;
      }
    }
    isBusy.current = false;
    update({ isRunning: false });
  };
  const isRetried = ({ id, changedAt }: ConsoleActor) =>
    retriedFailureTimes.current.has(id) && retriedFailureTimes.current.get(id) === changedAt;
  const hasFailedAgain = (actor: ConsoleActor) =>
    (last?.ids.has(actor.id) ?? false) &&
    retriedFailureTimes.current.has(actor.id) &&
    !isRetried(actor);
  return { last, isRetried, hasFailedAgain, retryAll };
}
