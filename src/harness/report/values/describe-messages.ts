import { isClient } from '../../cluster/network/network.ts';
import { formatCountedNoun, formatWordList } from '../../utils/format.ts';
import { groupBy } from '../../utils/group-by.ts';
import type { RecordedMessage } from '../report-data.ts';

/** The maximum number of items in each list of a sentence. */
const MAX_LISTED = 4;

type Counted = Pick<RecordedMessage, 'src' | 'type'>;

/** Joins the first few items: `a, b, c, d and 2 more`. */
export function formatShortList(items: readonly string[], rest = 'more'): string {
  const omitted = items.length - MAX_LISTED;
  return formatWordList(
    omitted > 0 ? [...items.slice(0, MAX_LISTED), `${omitted} ${rest}`] : items,
  );
}

/** Counts messages by type, and names their senders: `3 "gossip" messages from n1 and n2`. */
export function countByTypeWithSenders(messages: readonly Counted[]): string {
  const counts = [...groupBy(messages, ({ type }) => type)].map(([type, group]) => {
    const clients = group.length === 1 ? 'a client' : 'clients';
    const senders = new Set(group.map(({ src }) => (isClient(src) ? clients : src)));
    const count = formatCountedNoun(group.length, `${JSON.stringify(type)} message`);
    return `${count} from ${formatShortList([...senders])}`;
  });
  return formatShortList(counts, 'more types');
}
