import { LinearRouter } from 'hono/router/linear-router';
import { RpcError } from '../../node/api/rpc-error.ts';
import type { Body } from '../../node/wire/message.ts';
import { CLIENT_HEADER } from '../../service/common/headers.ts';
import { errorResponse, type SendNodeRequest } from '../../service/http/responses.ts';
import {
  type CreateApp,
  createOperationalApp,
  createResponder,
  getAccessCheck,
  respondToType,
} from '../../service/http/service-app.ts';
import { SHARDS_HEADER } from '../../transport/http/shards-header.ts';
import { sendActorRequest } from './actor-access.ts';
import { addActorRoutes } from './actor-routes.ts';
import { addConsole } from './console.ts';

const isEmptyPoll = ({ changes }: Body) => Array.isArray(changes) && changes.length === 0;

/** Creates the HTTP API of durable actors, which includes the web console. */
export const createActorApp: CreateApp = (access, path = '') => {
  const { requests, links = {}, getShardHint, report } = access;
  const machine = access.actors!;
  // Hono's default router is usually the fastest, but not for these routes.
  const app = createOperationalApp(access, path, { router: new LinearRouter() }, ({ req }) => {
    const text = `No route for ${req.method} ${req.path}. This service hosts "${machine}" actors at ${path}/${machine}/ID.`;
    return errorResponse(new RpcError('not-supported', text));
  });
  const sendRequest: SendNodeRequest = (context, body, requestId) =>
    sendActorRequest(requests, body, requestId, getAccessCheck(context));
  const respond = createResponder(
    async (context, body, requestId) => {
      const reply = await sendRequest(context, body, requestId);
      // A node that is cut off sees no changes. An error would end the watch of a client with one address.
      if (isEmptyPoll(reply) && !report().ready) reply['isStale'] = true;
      return reply;
    },
    () => {
      const hint = getShardHint?.();
      return hint === undefined ? {} : { [SHARDS_HEADER]: hint };
    },
  );
  const isMounted = path !== '';
  addConsole(app, machine, links, sendRequest, isMounted);
  addActorRoutes(app, machine, respond, sendRequest, isMounted);
  return app.post('/:type', (context) =>
    // A machine can have the name of a request, such as `list`, which the client library sends here.
    context.req.param('type') === machine && !context.req.header(CLIENT_HEADER)
      ? context.notFound()
      : respondToType(context, respond),
  );
};
