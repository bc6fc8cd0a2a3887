/*
 * A node routes a response by the request's source and number. HTTP callers choose both, so two users
 * can choose the same ones. A suffix gives each HTTP request to an actor service its own source.
 */

let lastSuffix = 0;

/** Returns an address that no other request in this process has. */
export const createReplyAddress = (client: string): string => `${client}#${++lastSuffix}`;

/** Returns the part of a request's source that is the same for all requests of its client. */
export const getClientAddress = (source: string): string => source.replace(/#\d+$/, '');
