import { Hono } from 'hono';
import { basicAuth } from 'hono/basic-auth';
import { bearerAuth } from 'hono/bearer-auth';
import { except, some } from 'hono/combine';
import { cors } from 'hono/cors';
import { timingSafeEqual } from 'hono/utils/buffer';
import { errorBody } from '../../node/wire/error-codes.ts';
import { SHARDS_HEADER } from './shards-header.ts';

const createErrorBody = (text: string) => errorBody('malformed-request', text);

/**
 * Wraps a handler with token authentication and CORS. Programs send the token as a bearer token,
 * and browsers send it as the Basic authentication password. Browsers also attach that password to
 * cross-site requests, so requests from unlisted origins are rejected to prevent CSRF.
 */
export function withAccessControl(
  fetch: (request: Request, env?: object) => Response | Promise<Response>,
  token: string | undefined,
  origins: string[],
  probes: readonly string[],
) {
  const app = new Hono<{ Bindings: object }>();
  if (origins.length > 0)
    app.use(cors({ origin: origins, credentials: true, exposeHeaders: [SHARDS_HEADER] }));
  if (token !== undefined) {
    app.use(async ({ req }, next) => {
      const origin = req.header('origin');
      const isSameOrigin =
        URL.canParse(origin ?? '') && new URL(origin as string).host === new URL(req.url).host;
      if (origin === undefined || isSameOrigin || origins.includes(origin)) return next();
      return Response.json(
        createErrorBody(`Cross-origin requests from ${origin} are not allowed.`),
        { status: 403 },
      );
    });
    const invalidUserMessage = createErrorBody(
      'Missing or invalid token. Send the header "Authorization: Bearer TOKEN", or use a URL of the form http://:TOKEN@HOST.',
    );
    const verifyUser = (_user: string, password: string) => timingSafeEqual(password, token);
    app.use(
      except(
        // Exempt only GET and HEAD, because `POST /ready` sends the service a request of type
        // `ready`.
        ({ req }) => ['GET', 'HEAD'].includes(req.method) && probes.includes(req.path),
        some(
          bearerAuth({ token }),
          basicAuth({ verifyUser, invalidUserMessage, realm: 'maelstate' }),
        ),
      ),
    );
  }
  // A handler that writes to Node.js's response through `env` would omit the CORS headers.
  app.all('*', ({ req, env }) => fetch(req.raw, origins.length > 0 ? undefined : env));
  return app.fetch;
}
