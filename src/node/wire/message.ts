export type { Json } from './json/json-value.ts';

/** The ID of a node (`n0`, `n1`, …), a client (`c0`, …), or a service (`lin-kv`, …). */
export type EndpointId = string;

/** The body of a Maelstrom message: its type, its payload fields, and optional message IDs. */
export interface Body {
  type: string;
  [key: string]: unknown;
  /** An ID that is unique per sender. A request must have one so that the reply can refer to it. */
  msg_id?: number;
  /** In a reply, the `msg_id` of the request. */
  in_reply_to?: number;
}

/** A Maelstrom message. On the wire, each message is one line of JSON. */
export interface Message {
  src: EndpointId;
  dest: EndpointId;
  body: Body;
}
