import type { Context, Hono } from 'hono';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import { createBodyValidator } from '../../node/api/shape.ts';
import { markNumbers, parseJson } from '../../node/wire/json/exact-json.ts';
import { Json } from '../../node/wire/json/json-value.ts';
import type { Body } from '../../node/wire/message.ts';
import {
  type RespondToRequest,
  type SendNodeRequest,
  toHttpResponse,
} from '../../service/http/responses.ts';
import { sendEvents } from './event-stream.ts';
import { CLIENT_HEADER } from '../../service/common/headers.ts';
import { followActor } from '../api/follow-actor.ts';

/** Maps each HTTP method to a request type and to the request field that receives the HTTP body. */
const REQUESTS_BY_METHOD = new Map([
  ['GET', ['get']],
  ['POST', ['send', 'event']],
  ['PUT', ['start', 'input']],
  ['DELETE', ['end']],
]);

/** Prefix of the query parameters that filter actors by context. */
const CONTEXT_PARAM_PREFIX = 'context.';

/** Path parameters of an actor route. `kind` is the machine name. */
type RouteParams = { kind?: string; id?: string };

/** @throws TypeError if a parameter has several values, of which only one could be applied. */
function parseQuery({ req }: Context): Record<string, string> {
  const entries = Object.entries(req.queries()).map(([name, [value, ...others]]) => {
    if (others.every((other) => other === value)) return [name, value];
    throw new TypeError(
      `The query parameter "${name}" is repeated with different values. Pass it only once.`,
    );
  });
  return Object.fromEntries(entries);
}

/** Converts the `Idempotency-Key` and `If-Match` headers to request fields. */
function parseRequestHeaders({ req }: Context): object {
  const [key, match] = [req.header('idempotency-key'), req.header('if-match')];
  if (match !== undefined && (match !== '*' || req.method === 'PUT')) {
    throw new TypeError(
      `Unsupported header "If-Match: ${match}" on a ${req.method} request. Only "If-Match: *" is supported, and it can't be used with PUT.`,
    );
  }
  return { ...(key !== undefined && { key }), ...(match && { onlyIfThere: true }) };
}

/**
 * Registers the HTTP routes for a machine's actors. For a machine named `order`:
 *
 * - `POST /order/42` sends an event to actor 42.
 * - `PUT /order/42` creates the actor with an input.
 * - `DELETE /order/42` stops or deletes the actor.
 * - `GET /order/42` returns the actor, or streams its changes as server-sent events.
 * - `GET /order/42/history` returns the actor's history.
 * - `POST /order/42/retry` resumes the actor after a failure.
 * - `GET /order` lists actors.
 *
 * @param isOnlyMachine Whether the app serves only this machine. If so, `/42` also works.
 */
export function addActorRoutes(
  app: Hono,
  name: string,
  respond: RespondToRequest,
  ask: SendNodeRequest,
  isOnlyMachine: boolean,
): void {
  const list = (context: Context) => respond(context, () => buildListRequest(parseQuery(context)));
  app.get('/:kind', (context, next) => {
    return context.req.param('kind') === name ? list(context) : next();
  });
  if (isOnlyMachine) app.get('/', list);
  const getRoutePaths = (path: string) => [`/:kind${path}`, ...(isOnlyMachine ? [path] : [])];
  const isOtherMachine = (kind = name) => kind !== name;
  for (const [method, [type = '', bodyField]] of REQUESTS_BY_METHOD) {
    app.on(method, getRoutePaths('/:id'), (context, next) => {
      const { kind, id = '' }: RouteParams = context.req.param();
      // The client library puts the request type in the path, as in `POST /send`.
      if (kind === undefined && context.req.header(CLIENT_HEADER) !== undefined) return next();
      if (isOtherMachine(kind)) return next();
      if (acceptsEventStream(context)) return sendEvents(streamActorChanges(id, context, ask));
      return respond(context, (json) => ({
        type,
        id,
        ...parseRequestHeaders(context),
        ...(type === 'end' &&
          context.req.query('onlyIfActive') === 'true' && { onlyIfActive: true }),
        ...(bodyField !== undefined && json !== '' && { [bodyField]: parseJsonBody(json) }),
      }));
    });
  }
  app.on('GET', getRoutePaths('/:id/history'), (context, next) => {
    const { kind, id = '' }: RouteParams = context.req.param();
    if (isOtherMachine(kind)) return next();
    const { since, ...query } = parseQuery(context);
    const body = { ...query, type: 'history', id, ...(since && { since: Number(since) }) };
    if (query['as'] === 'test') return ask(context, body).then(toPlainTextResponse);
    return respond(context, () => body);
  });
  app.on('POST', getRoutePaths('/:id/retry'), (context, next) => {
    const { kind, id = '' }: RouteParams = context.req.param();
    if (isOtherMachine(kind)) return next();
    return respond(context, () => ({ type: 'retry', id, ...parseRequestHeaders(context) }));
  });
}

/**
 * Converts a successful history reply to a plain-text response that contains the generated test.
 */
function toPlainTextResponse(reply: Body): Response {
  if (reply.type === 'error') return toHttpResponse(reply, false);
  const headers = { 'content-type': 'text/plain; charset=utf-8' };
  return new Response(reply['test'] as string, { headers });
}

const acceptsEventStream = ({ req }: Context) =>
  req.method === 'GET' && (req.header('accept')?.includes('text/event-stream') ?? false);

/** Yields an actor's changes as batches of server-sent events, resuming after `Last-Event-ID`. */
async function* streamActorChanges(id: string, context: Context, ask: SendNodeRequest) {
  const lastEventId = context.req.header('last-event-id');
  const sendRequest = async (body: Body) => unwrapReply(await ask(context, body));
  for await (const changes of followActor(
    sendRequest,
    { id },
    lastEventId === undefined ? lastEventId : Number(lastEventId),
  )) {
    yield changes.map(({ version, ...data }) => ({ id: version, data }));
  }
}

const validateEvent = createBodyValidator('event', { event: Json }, {});

/**
 * Parses a request body as JSON.
 *
 * @throws TypeError if a number in the body would lose precision in JavaScript.
 */
function parseJsonBody(json: string): Json {
  const event = parseJson(json) as Json;
  if (markNumbers(json) === json) return event; // The node performs all other validation.
  const checked = validateEvent({ type: 'event', event });
  if (typeof checked === 'string') throw new TypeError(checked);
  return event;
}

/** Builds a `list` or `count` request from query parameters. */
function buildListRequest({ limit, ...params }: Record<string, string>): Body {
  if (params['count'] === 'state' && Object.keys(params).length === 1) return { type: 'count' };
  const filterNames = ['state', 'tag', 'status', 'after', 'with'];
  const filters: Record<string, string> = {};
  const context: Record<string, string> = {};
  for (const [param, text] of Object.entries(params)) {
    if (param.startsWith(CONTEXT_PARAM_PREFIX))
      context[param.slice(CONTEXT_PARAM_PREFIX.length)] = text;
    else if (filterNames.includes(param)) filters[param] = text;
    else {
      const validNames = `${filterNames.join(', ')}, limit`;
      throw new TypeError(
        `Unknown query parameter "${param}". Valid parameters: ${validNames}. To filter by a context property, use ${CONTEXT_PARAM_PREFIX}${param}.`,
      );
    }
  }
  const hasContextFilter = Object.keys(context).length > 0;
  return {
    type: 'list',
    ...filters,
    ...(hasContextFilter && { context }),
    ...(limit !== undefined && { limit: Number(limit) }),
  };
}
