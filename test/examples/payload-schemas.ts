import { defineProtocol, message, request, Type } from 'maelstate';
import { z } from 'zod';

export const protocol = defineProtocol({
  // A schema for each field. The fields can use different libraries.
  put: request({ key: Type.String(), ids: z.array(z.number()) }, { count: z.number() }),
  gossip: message({ ids: z.array(z.number()), hops: z.number().optional() }),

  // One schema for the whole payload.
  find: request(z.object({ key: z.string().trim() }), z.object({ ids: z.array(z.number()) })),
});
