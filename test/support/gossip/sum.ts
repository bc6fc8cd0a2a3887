import { EntryLog, type Json, type ReplicatedValue } from 'maelstate/gossip';

const createSum = (total: number) => ({
  total,
  appendAll: (values: readonly Json[]) =>
    createSum((values as number[]).reduce((a, b) => a + b, total)),
});

/** A custom value that, unlike the built-in ones, changes if an entry is applied twice. */
export const sum: ReplicatedValue<number, number> = {
  nothing: EntryLog.of(createSum(0)),
  valueOf: ({ values }) => values.total,
  entryOf: (_, amount) => amount,
};
