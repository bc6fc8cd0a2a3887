import type { Evidence } from '../../checkers/finding.ts';
import { REPLY_TIMEOUT_MS } from '../../cluster/network/test-client.ts';
import { type Nanoseconds, NANOSECONDS_PER_MS } from '../../cluster/time/clock.ts';
import { formatCountedNoun } from '../../utils/format.ts';
import { groupBy } from '../../utils/group-by.ts';
import type { ServedRequest } from '../recording/call-recorder.ts';
import { formatShortList } from '../values/describe-messages.ts';

type Send = ServedRequest & { log: string; message: unknown; offset: number };
/** One poll's request for one log, and the messages and offsets that it got. */
type Poll = ReturnType<typeof readPolls>[number];

const isAfter = (poll: Poll, send: Send) => poll.arrivedAt > send.repliedAt;
const omits = (poll: Poll, send: Send) =>
  poll.isOk && poll.from <= send.offset && !poll.messages.has(send.message);
const skips = (poll: Poll, send: Send) => omits(poll, send) && poll.offsets.at(-1)! > send.offset;

function readPolls({ node, body, reply, arrivedAt, repliedAt }: ServedRequest) {
  const isLate = repliedAt - arrivedAt >= REPLY_TIMEOUT_MS * NANOSECONDS_PER_MS;
  return Object.entries<number>(body.type === 'poll' ? Object(body.offsets) : {}).map(
    ([log, from]) => {
      const list: unknown = Object(reply?.msgs)[log] ?? [];
      const isOk = reply?.type === 'poll_ok' && !isLate && Array.isArray(list);
      const records = isOk ? list.filter(Array.isArray) : [];
      const messages = new Set(records.map(([, message]) => message));
      const offsets = records.map(([offset]) => Number(offset));
      return { node, arrivedAt, log, from, isOk, isLate, messages, offsets };
    },
  );
}

/** Describes the poll that omitted a skipped or unseen Kafka message, and what all polls share. */
export function describeOmittedMessage(
  evidence: Evidence,
  requests: readonly ServedRequest[],
  formatTime: (time: Nanoseconds) => string,
): string[] {
  const sends = requests.flatMap((request): Send[] => {
    const { body, reply } = request;
    if (body.type !== 'send' || reply?.type !== 'send_ok') return [];
    return [{ ...request, log: String(body.key), message: body.msg, offset: Number(reply.offset) }];
  });
  sends.sort((a, b) => a.offset - b.offset);
  const [logs, allPolls] = [groupBy(sends, ({ log }) => log), requests.flatMap(readPolls)];
  const log = logs.get(String(evidence.log)) ?? [];
  // The evidence of a skip lists the messages on both sides of the gap.
  const [message, next] = [evidence.messages ?? evidence.message].flat();
  const send = log.find((_, i) => log[next === undefined ? i : i - 1]?.message === message);
  if (!send || message === undefined || send.message === next) return [];
  const polls = allPolls.filter((p) => p.log === send.log && (!next || p.messages.has(next)));
  const chances = polls.filter((p) => p.from <= send.offset && isAfter(p, send));
  const poll = polls.find((p) => skips(p, send)) ?? chances.findLast((p) => omits(p, send));
  const name = `message ${String(send.message)} (offset ${send.offset})`;
  if (!poll) {
    const asked = `${formatCountedNoun(chances.length, 'poll')} asked for ${name} after it was acknowledged`;
    const outcome = chances.every((p) => p.isLate) ? 'got a reply in time' : 'succeeded';
    return chances.length > 0 && !chances.some((p) => p.isOk)
      ? [`${asked}, but none ${outcome}.`]
      : [];
  }
  const { offsets } = poll;
  const listed =
    offsets.length > 8 ? offsets.map(String).toSpliced(3, offsets.length - 6, '…') : offsets;
  return [
    `At ${formatTime(poll.arrivedAt)}, a poll asked ${poll.node} for log ${send.log} from offset ${poll.from}. The reply had offsets [${listed.join(', ')}], without ${name}.`,
    `${send.node} acknowledged that message at ${formatTime(send.repliedAt)}, ${isAfter(poll, send) ? 'before' : 'after'} the poll arrived.`,
    ...describeAllPolls(allPolls, logs, log),
  ];
}

function describeAllPolls(polls: Poll[], logs: Map<string, Send[]>, example: Send[]): string[] {
  const getLog = ({ log }: Poll) => logs.get(log) ?? [];
  const exact = polls.flatMap((poll) => {
    const send = getLog(poll).find((item) => item.offset === poll.from && isAfter(poll, item));
    return send && poll.isOk ? [omits(poll, send)] : [];
  });
  const filled = polls.filter(({ offsets }) => offsets.length > 0);
  const gaps = filled.flatMap((poll) =>
    getLog(poll).flatMap((send) => (skips(poll, send) ? [isAfter(poll, send)] : [])),
  );
  const isByIndex = filled.every((poll) => getLog(poll)[poll.from]?.offset === poll.offsets[0]);
  const offsets = example.map(({ offset }) => String(offset));
  const facts = {
    [`Polls asked ${exact.length} times for the exact offset of an acknowledged message, and never got that message.`]:
      exact.length > 1 && !exact.includes(false),
    [`Polls skipped a message ${gaps.length} times, and its send was never acknowledged before the poll arrived.`]:
      gaps.length > 1 && !gaps.includes(true),
    [`Every poll from offset N that got messages started at index N of the log, but offsets are not indexes: log ${example[0]!.log} has ${formatShortList(offsets)}.`]:
      isByIndex && filled.some(({ from, offsets: [first] }) => first !== from),
  };
  return Object.keys(facts).filter((fact) => facts[fact]);
}
