import { createFieldValidator } from '../../api/field-schemas.ts';
import type { Log } from '../../api/log.ts';
import type { MessageSpecs } from '../../api/protocol.ts';
import { isStandardSchema } from '../../api/shape.ts';
import { copyJson } from '../../wire/json/copy-json.ts';
import type { Body } from '../../wire/message.ts';

/**
 * Returns a function that warns, once per reply type, if a field of a reply doesn't match its
 * Standard Schema. The reply is still sent, because its request has already taken effect.
 */
export function createReplyCheck(specs: MessageSpecs, log: Log): (body: Body) => void {
  const validators = new Map<string, (body: Body) => object | string>(
    Object.entries(specs).flatMap(([type, spec]) => {
      if (!('reply' in spec) || isStandardSchema(Object(spec.reply))) return [];
      const validate = createFieldValidator(`${type}_ok`, Object(spec.reply));
      return validate ? [[`${type}_ok`, validate] as const] : [];
    }),
  );
  return (body) => {
    let result;
    try {
      result = validators.get(body.type)?.(copyJson(body));
    } catch {
      return; // The schema is asynchronous, or the reply isn't JSON, which its encoder reports.
    }
    if (typeof result !== 'string') return;
    validators.delete(body.type);
    log(
      `The reply "${body.type}" was sent, but it doesn't match the protocol: ${result}. Correct the reply or its schema.`,
      'warning',
    );
  };
}
