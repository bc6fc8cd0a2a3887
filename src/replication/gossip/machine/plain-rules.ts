import type { EntryLog } from '../crdts/entry-log.ts';
import { estimateEntry, sumEntries } from '../storage/log-memory.ts';
import { writeRanges } from '../storage/log-storage.ts';
import { readStoredLog } from '../storage/snapshot.ts';
import { NO_ADDITION } from '../storage/storage-state.ts';
import type { ValueRules } from './context.ts';

const doNothing = () => undefined;

/** The rules of a set, a counter, or a custom value, whose log only merges entries. */
export const plainRules: ValueRules = {
  restore({ kept }, { nothing }) {
    const { log, ranges } = readStoredLog(nothing, kept);
    return { log: log.merge(ranges) };
  },
  atCurrentTime: (_, log) => log,
  append: (node, ranges, request, reply) =>
    writeRanges(node, node.latestLog.merge(ranges), ranges, request, reply),
  receivePart: () => NO_ADDITION,
  estimateLog: sumEntries,
  estimateGrowth: ({ latestLog }, entry) => estimateEntry(latestLog as EntryLog<any>, entry),
  start: doNothing,
  prepareWrite: ({ latestLog }) => latestLog,
  checkRanges: doNothing,
  getStatus: doNothing,
  loadState: doNothing,
  recordLog: () => true,
  updateTimers: doNothing,
  handleTimer: doNothing,
  changeMembers: () => ({}),
  hasExpiringKeys: () => false,
  hasTimedWrites: () => false,
};
