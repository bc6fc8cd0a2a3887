import { type Static, Type } from 'typebox';
import { defineFault, createProbabilityOption, probabilitySchema } from '../fault-definition.ts';

/** Identifies the `nth` message (1-based) sent from `src` to `dest` since the fault started. */
const NamedMessage = Type.Object(
  { src: Type.String(), dest: Type.String(), nth: Type.Integer({ minimum: 1 }) },
  { additionalProperties: false },
);

export type NamedMessage = Static<typeof NamedMessage>;

export const lossFault = defineFault({
  kind: 'loss',
  description: 'drop messages between nodes, either at random or as listed in a schedule',
  parts: {
    probability: Type.Optional(probabilitySchema),
    messages: Type.Optional(Type.Array(NamedMessage, { minItems: 1 })),
  },
  options: { loss: createProbabilityOption('probability that a message is dropped') },
  unit: 'message',
  effect: 'dropped at random',
  generate: (_nodes, _random, options) => ({ probability: options.loss }),
  inject: ({ probability: dropProbability = 0, messages }, { network, random, recordDrop }) => {
    /** The number of messages sent on each link since the fault started. */
    const countsByLink = new Map<string, number>();
    return network.addFault('nodes', (message, plan) => {
      const { src, dest } = message;
      const link = `${src} ${dest}`;
      const nth = (countsByLink.get(link) ?? 0) + 1;
      countsByLink.set(link, nth);
      const isLost = messages
        ? messages.some(
            (selector) => selector.src === src && selector.dest === dest && selector.nth === nth,
          )
        : random.below(1) < dropProbability;
      if (!isLost) return;
      plan.isLost = true;
      recordDrop(message, nth);
    });
  },
  describe: ({ probability: dropProbability = 0, messages = [] }) =>
    messages.length === 0
      ? `probability ${dropProbability}`
      : messages.map(({ src, dest, nth }) => `${src} → ${dest}, message ${nth}`).join('; '),
});
