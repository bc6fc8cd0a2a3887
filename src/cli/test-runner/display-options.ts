import { stringifyExact } from '../../node/wire/json/exact-json.ts';
import { NANOSECONDS_PER_SECOND, type Nanoseconds } from '../../harness/cluster/time/clock.ts';
import type { Journal } from '../../harness/cluster/network/network.ts';

/** Options that control a test's output and how strictly it is checked. */
export interface TestDisplayOptions {
  /** Whether to use strict checking. */
  strict?: boolean;
  /** ID of the challenge that the test belongs to. Its targets are also checked. */
  challenge?: string | undefined;
  /** Whether to record the states and transitions that no node reached. */
  coverage?: boolean;
  /** Whether a passing test leaves its report to be written when someone opens it. */
  defersReport?: boolean;
  logStderr?: boolean;
  logNetSend?: boolean;
  logNetRecv?: boolean;
  /** The inspector that gets the nodes' events. */
  inspect?: string;
  /** Simulated seconds per real second. Defaults to unlimited. */
  speed?: number;
}

/**
 * Creates the journals for `--log-net-send` and `--log-net-recv`. Each line starts with the seconds
 * since the workload started, or with `start` before that.
 */
export function createMessagePrinters({ logNetSend, logNetRecv }: TestDisplayOptions): Journal[] {
  if (!logNetSend && !logNetRecv) return [];
  let loadBeganAt: Nanoseconds | undefined;
  const print = (direction: string, message: object, time: Nanoseconds) => {
    const clock =
      loadBeganAt === undefined
        ? 'start'
        : `${((time - loadBeganAt) / NANOSECONDS_PER_SECOND).toFixed(3)} s`;
    process.stderr.write(`${clock.padStart(10)}  ${direction} ${stringifyExact(message)}\n`);
  };
  return [
    {
      sent: (parcel, time) => logNetSend && print('send', parcel, time),
      received: (parcel, time) => logNetRecv && print('recv', parcel, time),
      workloadStarted: (time) => {
        loadBeganAt = time;
      },
    },
  ];
}
