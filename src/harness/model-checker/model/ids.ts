import type { EndpointId } from '../../../node/wire/message.ts';

/**
 * An integer that stands for an interned value. Any plain number is accepted, because IDs are read
 * from typed arrays, but passing one kind of ID for another is a compile error.
 */
type Id<Kind> = number & { readonly idKind?: Kind };

/** A state of the whole cluster that a search has found. */
export type ClusterStateId = Id<'cluster state'>;
/** The local state of one node. */
export type NodeStateId = Id<'node state'>;
/** The view of one node. */
export type ViewId = Id<'view'>;
/** An input to one node. The ID of a message is the ID of its delivery event. */
export type EventId = Id<'event'>;
/** The messages that a node sends to other nodes in one transition. */
export type MessageListId = Id<'message list'>;
/** The messages in flight. */
export type NetworkId = Id<'network'>;
/** The status of every client operation. */
export type HistoryId = Id<'history'>;

export const INITIAL_STATE: ClusterStateId = 0;
/** Stands for the view of a node that is stopped or has no view yet. */
export const NO_VIEW_ID: ViewId = 0;
export const NO_MESSAGES: MessageListId = 0;
export const EMPTY_HISTORY: HistoryId = 0;

/** A link ID has two digits in this base: the receiver and the sender. It exceeds any node count. */
const LINK_ID_RADIX = 1000;

/** Returns an integer that identifies the link between two node indices. */
export const toLinkId = (sender: number, receiver: number) => LINK_ID_RADIX * receiver + sender;

export const isNodeId = (id: EndpointId) => id.startsWith('n');
export const isClientId = (id: EndpointId) => id.startsWith('c');

/** Returns the index of a node, such as 2 for `n2`. */
export const parseNodeIndex = (id: EndpointId) => Number(id.slice(1));
export const toNodeId = (index: number): EndpointId => `n${index}`;
