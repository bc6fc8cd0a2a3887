import { type as arkType } from 'arktype';
import { defineProtocol, type EventOf, request, Type } from 'maelstate';
import { defineReplicated, lastWriterWins } from 'maelstate/gossip';
import { type CommandOf, defineService, type Requests, type Service } from 'maelstate/raft';
import * as v from 'valibot';
import { z } from 'zod';

// Type tests for fields with an optional Standard Schema. tsc checks this file.

const requests = {
  put: request({
    key: z.string(),
    ttl: z.number().optional(),
    size: v.optional(v.number(), 1),
    note: arkType('string').optional(),
    tag: Type.Optional(Type.String()),
  }),
};

interface Entry {
  key: string;
  ttl: unknown;
  size: unknown;
  note: unknown;
}

type Put = CommandOf<typeof requests, 'put'>;

// A handler can store its request as a type with required properties.
defineService({
  requests,
  initial: [] as Entry[],
  apply: { put: (entries, entry) => ({ state: [...entries, entry], reply: {} }) },
});
const flags = defineReplicated({
  requests,
  value: lastWriterWins<string>(),
  answer: {
    put(_, entry) {
      entry satisfies Entry;
      // @ts-expect-error -- an optional TypeBox field stays optional
      entry satisfies { tag: unknown };
      return { reply: {} };
    },
  },
});

// A program that builds a request or an event can omit the optional fields.
const put: Put = { type: 'put', key: 'a' };
flags.isRead(put);
defineService({
  requests,
  initial: put,
  apply: { put: (_, state: Put) => ({ state, reply: {} }) },
});
const protocol = defineProtocol(requests);
export const body: EventOf<typeof protocol, 'put'>['body'] = { ...put, msg_id: 1 };
export const short: typeof body = { type: 'put', key: 'a', msg_id: 1 };

// A program can call the handlers of a `Service`, and pass one to `defineService`.
declare const service: Service<typeof requests, number>;
service.apply.put(0, put, { now: 0, version: 1 });
defineService(service).requests satisfies typeof requests;
export const defineAny = <R extends Requests, S>(spec: Service<R, S>) => defineService(spec);
