import { type Facts, isClient, type Message } from './facts.ts';
import { isAbout, rule, type Rule, toNodes } from './rule.ts';

/** Returns whether a text quotes a message. A long quotation is clipped. */
const quotes = (text: string, { body }: Message) =>
  JSON.stringify(body).startsWith(text.replace(/….*/, ''));

const findReply = ({ messages }: Facts, { src, dest, body }: Message) =>
  messages.find(
    (other) => other.src === dest && other.dest === src && other.body.in_reply_to === body.msg_id,
  );

/** Returns the requests that reached a node from a client, and that it never answered. */
const getUnanswered = (facts: Facts, node: string) =>
  facts.messages.filter(
    (message) =>
      isClient(message.src) &&
      message.dest === node &&
      message.arrivals.length > 0 &&
      !findReply(facts, message),
  );

const getReplies = ({ messages }: Facts, node: string) =>
  messages.filter(({ src, dest }) => src === node && isClient(dest));

const QUOTE = '(\\{\\S*)';

/** The statements about requests that failed or got no reply, and about nodes that crashed. */
export const REPLY_RULES: Rule[] = [
  rule(
    `It sent NUMBER requests of its own before a client timed out, such as ${QUOTE} to (\\S+?)`,
    ({ facts, line }, count, text, dest) => {
      const sent = facts.messages.filter(({ src }) => src === toNodes(line)[0]);
      return (
        sent.length >= Number(count) &&
        sent.some((item) => item.dest === dest && quotes(text, item))
      );
    },
  ),
  rule(
    `NODE (?:has sent no replies since TIME|sent no replies from TIME to TIME)(?:\\. The next message it received was ${QUOTE} from (\\w+)(?:, and the first unanswered request was ${QUOTE} from (\\w+))?)?`,
    ({ facts }, node, since, from, to, next, sender, request, client) => {
      const [start, end] = [Number(since ?? from), Number(to ?? Infinity)];
      const arrived = facts.messages.filter(
        ({ dest, arrivals }) => dest === node && arrivals.some((at) => at >= start - 0.05),
      );
      const isAmong = (messages: Message[], text: string, src: string) =>
        text === undefined || messages.some((item) => item.src === src && quotes(text, item));
      return (
        !getReplies(facts, node).some(
          ({ sentAt }) => sentAt > start + 0.05 && sentAt < end - 0.05,
        ) &&
        isAmong(arrived, next, sender) &&
        isAmong(getUnanswered(facts, node), request, client)
      );
    },
  ),
  rule(
    'NODE replied to (.+?), but not to (?:any (\\w+) request since TIME|NUMBER (\\w+) requests?)( before the client timeout)?',
    ({ facts }, node, replied, type, since, count, otherType, isLate) => {
      const countReplies = (name: string, from = -Infinity) =>
        getReplies(facts, node).filter(
          ({ body, sentAt }) => body.type === `${name}_ok` && sentAt > from,
        ).length;
      const start = Number(since) + 0.05;
      const timely = facts.operations.filter(
        (item) =>
          item.node === node && item.f === type && item.outcome === 'ok' && item.start > start,
      );
      const unanswered = facts.operations.filter(
        (item) =>
          item.node === node && item.f === (type ?? otherType) && item.error === 'net-timeout',
      );
      return (
        [...replied.matchAll(/(\d+) (\w+) request/g)].every(
          ([, times, name]) =>
            Number(times) <=
            facts.operations.filter(
              (item) => item.node === node && item.f === name && item.error !== 'net-timeout',
            ).length,
        ) &&
        unanswered.length >= Number(count ?? 1) &&
        (type === undefined || (isLate ? timely.length : countReplies(type, start)) === 0)
      );
    },
  ),
  rule(
    '(?:Nodes stopped replying to clients|Some requests received no reply before the client timeout) at NODES',
    ({ facts }, nodes) =>
      toNodes(nodes).every((node) =>
        facts.operations.some((item) => item.node === node && item.error === 'net-timeout'),
      ),
  ),
  rule(
    '(?:No (\\w+) operation succeeded)(?:\\. NUMBER ended with (a timeout|[\\w-]+)(?:: no)?)?',
    ({ facts }, f, count, reason) => {
      const operations = facts.operations.filter((item) => item.f === f);
      const error = reason === 'a timeout' ? 'net-timeout' : reason;
      const matching = operations.filter((item) => [item.error].flat()[0] === error);
      return (
        operations.every(({ outcome }) => outcome !== 'ok') &&
        (count === undefined || Number(count) === matching.length)
      );
    },
  ),
  rule(
    'NUMBER (\\w+) requests? from clients got error NUMBER \\(\\S+\\): TEXT',
    ({ facts }, times, type, code, text) => {
      const failed = facts.messages.filter((message) => {
        const isRequest = isClient(message.src) && message.body.type === type;
        const error = isRequest ? findReply(facts, message)?.body : undefined;
        return error?.code === Number(code) && [error.text, 'see above'].includes(text);
      });
      return failed.length === Number(times);
    },
  ),
  rule(
    `NODE sent the reply ${QUOTE} to (\\w+) after that client had disconnected\\. Clients disconnect after a timeout\\. Maelstrom ignores TEXT`,
    ({ facts }, node, text, client) =>
      getReplies(facts, node).some(
        (reply) =>
          reply.dest === client &&
          quotes(text, reply) &&
          facts.operations.some(
            (item) =>
              item.node === node && item.error === 'net-timeout' && item.end <= reply.sentAt,
          ),
      ),
  ),
  rule(
    `(?:n\\d+ sent \\{\\S* to n\\d+, but )?NODE was still replying to earlier requests\\. Check whether it receives too many requests, or takes too long for each one`,
    ({ facts }, node) => {
      const waits = facts.messages
        .filter(({ dest, body, arrivals }) => dest === node && body.msg_id && arrivals.length > 0)
        .map((message) => ({ from: message.arrivals[0]!, to: findReply(facts, message)?.sentAt }));
      return waits.some(({ from, to = Infinity }) => {
        const answered = waits.filter((other) => other.to! > from && other.to! < to);
        return (
          to - from > 0.5 && answered.length > 0 && answered.every((item) => item.from <= from)
        );
      });
    },
  ),
  rule(
    'NUMBER messages? (from a node to itself|between nodes) reported error NUMBER \\(\\S+\\)( without in_reply_to)?: TEXT',
    ({ facts }, times, route, code, isUnmatched, text) =>
      Number(times) ===
      facts.messages.filter(
        ({ src, dest, body }) =>
          !isClient(dest) &&
          (src === dest) === route.endsWith('itself') &&
          (body.in_reply_to === undefined) === Boolean(isUnmatched) &&
          String([body.code, body.text]) === String([code, text]),
      ).length,
  ),
  rule(
    `Ignoring reply "error" from NODE because it matches no pending request\\. The request may have timed out: ${QUOTE}`,
    ({ facts }, src, text) => facts.messages.some((item) => item.src === src && quotes(text, item)),
  ),
  rule('Node NODE stopped: .*unlucky', ({ facts }, node) => {
    const last = facts.messages.filter(({ dest, body }) => dest === node && body.type === 'push');
    return last.some(({ arrivals }) => arrivals.length > 0);
  }),
  rule(
    'NODE took NUMBER s to reply to ' + QUOTE + ' from (\\w+), but clients time out after \\d+ s',
    ({ facts }, node, seconds, text, client) =>
      facts.messages.some(
        (message) =>
          message.src === client &&
          message.dest === node &&
          quotes(text, message) &&
          isAbout(seconds, findReply(facts, message)!.sentAt - message.sentAt),
      ),
  ),
];
