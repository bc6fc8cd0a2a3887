import { type Static, type TSchema, type TUnsafe, Type } from 'typebox';

const MsgId = Type.Integer();

/**
 * Creates the schema of a successful reply. It disallows additional properties, as Maelstrom does.
 *
 * @example
 * replyOf('read_ok', { value: Type.Integer() })
 */
export function replyOf<P extends Record<string, TSchema>>(type: string, properties: P) {
  return Type.Object(
    {
      type: Type.Literal(type),
      in_reply_to: MsgId,
      msg_id: Type.Optional(MsgId),
      ...properties,
    },
    { additionalProperties: false },
  );
}

/**
 * Creates a schema for an object whose values all match `schema`. Prefer it to `Type.Record`, which
 * doubles the amount of code that a node loads before it can reply to `init`.
 *
 * @example
 * recordOf(Type.Integer()) // { "n0": 12, "n3": 4 }
 */
export function recordOf<S extends TSchema>(schema: S): TUnsafe<Record<string, Static<S>>> {
  return Type.Unsafe<Record<string, Static<S>>>({ type: 'object', additionalProperties: schema });
}
