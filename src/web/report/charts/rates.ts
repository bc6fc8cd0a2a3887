import {
  type OperationOutcome,
  operationOutcomes,
  type RecordedOperations,
  toSeconds,
} from '../../../harness/report/report-data.ts';

/** The operations per second in each time bucket, for one operation type and outcome. */
interface RateSeries {
  kind: string;
  outcome: OperationOutcome;
  rates: number[];
}

/**
 * Maximum number of time buckets. Every bucket except the last is a whole number of seconds long.
 */
const MAX_BUCKETS = 300;

/**
 * Computes throughput per time bucket. Like the other charts, it groups operations by invocation
 * time, because an operation that times out completes seconds later.
 *
 * @returns The midpoint of each bucket in seconds, and a series for each combination of type and
 *   outcome that occurred.
 */
export function computeThroughput(
  { list, sampleInterval }: Pick<RecordedOperations, 'list' | 'sampleInterval'>,
  kinds: readonly string[],
): { times: number[]; series: RateSeries[] } {
  const invocationTimes = list.map(({ invokedAt }) => toSeconds(invokedAt));
  const lastInvocation = invocationTimes.reduce((latest, time) => Math.max(latest, time), 0);
  const bucketSeconds = Math.ceil((lastInvocation + 1) / MAX_BUCKETS);
  const bucketCount = Math.max(1, Math.round(lastInvocation / bucketSeconds));
  // The last bucket uses its actual length. Dividing a partial bucket by the full length would look
  // like a drop in throughput.
  const bucketLengths = Array.from({ length: bucketCount }, (_, bucket) =>
    bucket < bucketCount - 1
      ? bucketSeconds
      : Math.max(bucketSeconds / 2, lastInvocation - bucket * bucketSeconds),
  );
  const series = kinds.flatMap((kind) =>
    operationOutcomes.flatMap((outcome) => {
      const rates = bucketLengths.map(() => 0);
      for (const [index, operation] of list.entries()) {
        if (operation.f !== kind || operation.outcome !== outcome) continue;
        const bucket = Math.min(
          bucketCount - 1,
          Math.floor((invocationTimes[index] as number) / bucketSeconds),
        );
        (rates[bucket] as number) += sampleInterval / (bucketLengths[bucket] as number);
      }
      return rates.some((rate) => rate > 0) ? [{ kind, outcome, rates }] : [];
    }),
  );
  return {
    times: bucketLengths.map((length, bucket) => bucket * bucketSeconds + length / 2),
    series,
  };
}
