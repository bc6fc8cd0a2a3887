/** The public API of `maelstate/raft`, for defining linearizable services replicated with Raft. */
export { Json, recordOf, request, RpcError, Type } from 'maelstate';
export { defineService, type ServiceNode } from './define-service.ts';
export { List } from '../collections/list.ts';
export { VersionedMap } from '../collections/versioned-map.ts';
export type { CommandOf, Reply, Requests } from '../requests.ts';
export { view } from './view.ts';
export type { AppliedEvent, Moment, Outcome, Service } from './service.ts';
