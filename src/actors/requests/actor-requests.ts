import { Type } from 'typebox';
import { defineProtocol, type EventOf, request } from '../../node/api/protocol.ts';
import { EXACT_NUMBER_PREFIX } from '../../node/wire/json/exact-json.ts';
import { Json } from '../../node/wire/json/json-value.ts';
import { MAX_POLLED_ACTORS } from '../api/follow-actor.ts';

const OptionalString = Type.Optional(Type.String({ minLength: 1 }));

const ActorId = Type.Refine(
  Type.String({ minLength: 1 }),
  (id) => !id.startsWith(EXACT_NUMBER_PREFIX),
  () => `must not start with ${EXACT_NUMBER_PREFIX}, a prefix reserved for encoding numbers`,
);

/**
 * Fields that identify an actor. If `machine` is set, a service that runs a different machine
 * rejects the request.
 */
const ActorSelector = { id: ActorId, machine: OptionalString };

/**
 * Fields shared by all commands. A command is a request that only the owner (the node that runs the
 * actors) can serve.
 */
const ActorCommand = {
  ...ActorSelector,
  /** Idempotency key. A request that is retried with the same key is applied only once. */
  key: Type.Optional(Type.String({ minLength: 1, maxLength: 255 })),
  /**
   * Set when the request is a retry after a timeout, which means that the first attempt may still
   * arrive.
   */
  repeated_after_ms: Type.Optional(Type.Number()),
  /**
   * Set by a node that forwards the command: the owner's fencing token, and a unique ID for
   * detecting duplicate messages. `replaces` has the IDs of earlier attempts, which may still arrive.
   */
  passedOn: Type.Optional(
    Type.Object({
      token: Type.Integer(),
      id: Type.String(),
      replaces: Type.Optional(Type.Array(Type.String())),
    }),
  ),
};

/**
 * Selects undelivered events by sender (`id`) or by delivery key (`delivery`). With neither field,
 * selects all of them.
 */
const DeliverySelector = {
  machine: OptionalString,
  id: OptionalString,
  delivery: OptionalString,
  /** With `id`, skips the events of deleted actors that had this ID. */
  omitsOrphans: Type.Optional(Type.Boolean()),
};

/** An event or input that JSON can't represent, serialized with `pack`. See `encodePayload`. */
const PackedPayload = Type.Optional(Type.String());

/** Pairs of an actor ID and the latest version that the client has seen. */
const ActorVersions = Type.Array(Type.Tuple([Type.String(), Type.Number()]), {
  maxItems: MAX_POLLED_ACTORS,
});

/**
 * The requests that an actor service accepts. Request types and field names are part of the wire
 * format. Each one has an audience in `request-audiences.ts`.
 */
export const actorProtocol = defineProtocol({
  /**
   * Sends an event to an actor. Creates the actor if it doesn't exist, unless `onlyIfThere` is set.
   */
  send: request({
    ...ActorCommand,
    event: Type.Optional(Json),
    packed: PackedPayload,
    onlyIfThere: Type.Optional(Type.Boolean()),
  }),
  /**
   * Creates an actor if it doesn't exist. With `hasJournal`, the actor records every event for
   * `audit`.
   */
  start: request({
    ...ActorCommand,
    /**
     * The packed state `value` and `context` to start in. Defaults to the machine's initial state.
     */
    at: Type.Optional(Type.String()),
    input: Type.Optional(Json),
    packed: PackedPayload,
    hasJournal: Type.Optional(Type.Boolean()),
  }),
  /** Delivers an event sent by another durable actor. */
  receive: request({
    ...ActorCommand,
    key: Type.String({ minLength: 1, maxLength: 255 }),
    packed: Type.String(),
    /** The sender's machine ID, actor ID, and XState session ID. */
    from: Type.Object({ machine: Type.String(), id: Type.String(), sessionId: Type.String() }),
    /** If set, targets one specific instance of the receiver, or one of its child machines. */
    sessionId: OptionalString,
    /**
     * `stream` and the sequence `number` identify the delivery, so that the receiver can detect
     * duplicates.
     */
    stream: Type.String({ minLength: 1, maxLength: 100 }),
    number: Type.Integer({ minimum: 1 }),
    hops: Type.Integer({ minimum: 0 }),
    /** Identifies the definition that sent the event. Only the shards of one machine set it. */
    definition: Type.Optional(Type.Object({ deployedAt: Type.Number(), version: Type.String() })),
  }),
  /** Resumes a failed actor from its last state before the failure. */
  retry: request(ActorCommand),
  /** Stops an active actor. Deletes an actor that isn't active, unless `onlyIfActive` is set. */
  end: request({ ...ActorCommand, onlyIfActive: Type.Optional(Type.Boolean()) }),
  /** Fires an actor's overdue timers and migrates the actor to the current machine version. */
  wake: request(ActorCommand),
  /**
   * Returns an actor's journal, its stored state, and the state produced by replaying the journal.
   */
  audit: request(ActorCommand),
  get: request(ActorSelector),
  /**
   * Returns this node's history of an actor after version `since`. With `as: 'test'`, returns the
   * source of a test that replays the history.
   */
  history: request({
    ...ActorSelector,
    since: Type.Optional(Type.Number()),
    as: Type.Optional(Type.Literal('test')),
  }),
  /**
   * Returns one page of actors, sorted by ID. To get the next page, pass the response's `next` as
   * `after`.
   */
  list: request({
    machine: OptionalString,
    state: OptionalString,
    tag: OptionalString,
    /** An XState status, `waiting` (see `getActorStatus`), or `stuck` (see `isStuck`). */
    status: Type.Optional(Type.String({ pattern: '^(active|done|error|stopped|waiting|stuck)$' })),
    /**
     * Required values, keyed by context path, such as `customer.name`. A `*` segment matches any
     * property.
     */
    context: Type.Optional(Type.Record(Type.String(), Type.String())),
    /** Includes each actor's full context (`context`) or its first 100 characters (`excerpt`). */
    with: Type.Optional(Type.String({ pattern: '^(excerpt|context)$' })),
    after: OptionalString,
    limit: Type.Optional(Type.Integer({ minimum: 1, maximum: 1000 })),
  }),
  /**
   * Lists the events in the outbox, oldest first. They are either pending (`waiting`) or dead
   * letters (`refused`).
   */
  undelivered: request({
    ...ActorCommand,
    ...DeliverySelector,
    status: Type.Optional(Type.String({ pattern: '^(waiting|refused)$' })),
    limit: Type.Optional(Type.Integer({ minimum: 1, maximum: 1000 })),
  }),
  /** Queues dead letters for delivery again. */
  resend: request(DeliverySelector, {
    events: Type.Integer(),
    isInProgress: Type.Optional(Type.Boolean()),
  }),
  /** Discards one undelivered event, or all undelivered events of one sender. */
  drop: request(DeliverySelector, { events: Type.Integer() }),
  /** Immediately erases deleted actors from the files of every node. */
  erase: request({ machine: OptionalString }),
  /** Counts actors by state and by status. */
  count: request({ machine: OptionalString }),
  /**
   * Long-polls for an actor's changes after version `since`, or returns its current state if
   * `since` is omitted. `state` is only validated.
   */
  watch: request({
    ...ActorSelector,
    since: Type.Optional(Type.Number()),
    state: Type.Optional(Json),
  }),
  /** Long-polls several actors and returns the current state of each actor that changed. */
  latest: request({ machine: OptionalString, since: ActorVersions }),
  /** Returns sample events and inputs for the test harness. */
  events: request(),
  /** Returns the statechart for the web console. */
  chart: request(),
});

/** A request to an actor service. */
export type ActorRequestBody = EventOf<typeof actorProtocol>['body'];

const COMMAND_TYPES = ['send', 'receive', 'start', 'retry', 'end', 'wake', 'audit'] as const;
type CommandType = (typeof COMMAND_TYPES)[number];

/** A request about one actor that only the owner (the node that runs the actors) can serve. */
export type ActorCommand = {
  [T in CommandType]: Omit<EventOf<typeof actorProtocol, T>['body'], 'msg_id'>;
}[CommandType];

/** A request that only the owner can serve. Other nodes forward it. */
export type OwnerRequest = Extract<ActorRequestBody, { type: CommandType | 'undelivered' }>;

export const isOwnerRequest = (body: { type: string }): body is OwnerRequest =>
  body.type === 'undelivered' || COMMAND_TYPES.includes(body.type as CommandType);
