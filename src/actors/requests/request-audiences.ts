import { Check } from 'typebox/schema';
import type { Body } from '../../node/wire/message.ts';
import { actorProtocol } from './actor-requests.ts';

/** The intended caller of an input. A user needs access to an actor's ID. Other callers need service-wide access. */
type Audience = 'user' | 'operator' | 'peer' | 'test';

type Specs = typeof actorProtocol.specs;

/**
 * A type that users may send lists the audience of each field. The fields of any other type have
 * that type's audience.
 */
type Audiences = {
  [T in keyof Specs]: Exclude<Audience, 'user'> | Record<keyof Specs[T]['parts'], Audience>;
};

const selector = { id: 'user', machine: 'user' } as const;
const command = { ...selector, key: 'user', repeated_after_ms: 'user', passedOn: 'peer' } as const;
const deliveries = { ...selector, delivery: 'user', omitsOrphans: 'user' } as const;

const AUDIENCES: Audiences = {
  send: { ...command, event: 'user', packed: 'user', onlyIfThere: 'user' },
  start: { ...command, input: 'user', packed: 'user', at: 'test', hasJournal: 'test' },
  retry: command,
  end: { ...command, onlyIfActive: 'user' },
  get: selector,
  history: { ...selector, since: 'user', as: 'user' },
  watch: { ...selector, since: 'user', state: 'user' },
  latest: { machine: 'user', since: 'user' },
  undelivered: { ...command, ...deliveries, status: 'user', limit: 'user' },
  resend: deliveries,
  drop: deliveries,
  list: 'operator',
  count: 'operator',
  chart: 'operator',
  erase: 'operator',
  receive: 'peer',
  wake: 'peer',
  audit: 'test',
  events: 'test',
};

/** Other types, such as `members.add`, go to the replication engine and never reach an actor. */
export const isActorRequestType = (type: string): type is keyof Specs =>
  Object.hasOwn(AUDIENCES, type);

/** Returns a request with only the fields that its type declares. */
export function removeUndeclaredFields(body: Body): Body {
  const { type } = body;
  // `resend` and `drop` reject unknown fields, because a misspelled selector would select every event.
  if (!isActorRequestType(type) || type === 'resend' || type === 'drop') return body;
  const declared: Body = { type };
  for (const name in actorProtocol.specs[type].parts) {
    if (body[name] !== undefined) declared[name] = body[name];
  }
  return declared;
}

/**
 * Returns whether a request is meant for users and names its actors. Any other request needs
 * service-wide access.
 */
export function isUserRequest(body: Body): boolean {
  const fields = isActorRequestType(body.type) && AUDIENCES[body.type];
  return (
    typeof fields === 'object' &&
    Object.entries(fields).every(([name, audience]) => audience === 'user' || !(name in body)) &&
    getRequestActorIds(body) !== undefined
  );
}

/** Returns the IDs of the actors that a request is limited to, or `undefined` if it isn't limited. */
export function getRequestActorIds({ type, id, since }: Body): string[] | undefined {
  if (type === 'latest' && Check(actorProtocol.specs.latest.parts.since, since)) {
    return [...new Set(since.map(([actorId]) => actorId))];
  }
  // A delivery also names its sender, which can be any actor.
  if (!isActorRequestType(type) || type === 'receive') return undefined;
  return 'id' in actorProtocol.specs[type].parts && typeof id === 'string' ? [id] : undefined;
}
