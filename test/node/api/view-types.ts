// Type tests for the additional fields of a view. `npm run typecheck` checks this file.
import type { View } from 'maelstate';
import { play, verify } from 'maelstate/testing';
import node from '../../../machines/echo/echo.ts';

interface Context {
  items: string[];
}

interface Fields {
  stock: number;
}

const annotated: View<Context, Fields> = {
  node: ({ context }) => ({ role: 'shop', stock: context.items.length }),
  message: (_, sender, receiver) => `${sender.stock} to ${receiver?.id} ${receiver?.stock}`,
  invariant: (nodes) => nodes.find(({ stock }) => stock < 0)?.id,
  transitionInvariant: (before, after) => (after.stock > before.stock ? 'restocked' : undefined),
  settled: (nodes) => nodes.every(({ stock }) => stock === 0),
};

// This summary has no field in common with `NodeView`.
const inferred = {
  node: ({ context }) => ({ stock: context.items.length }),
  invariant: (nodes) => nodes.find(({ stock }) => stock < 0)?.id,
} satisfies View<Context, Fields>;

export const widened: View<Context> = annotated;

void verify({ node, workload: 'echo', view: annotated });
void verify({ node, workload: 'echo', view: inferred });
void verify({ node, workload: 'echo', view: widened });
void play({ node, workload: 'echo', choices: '', view: annotated });
void play({ node, workload: 'echo', choices: '', view: inferred });

export const mistaken: View<Context, Fields> = {
  // @ts-expect-error `stock` is missing.
  node: () => ({ role: 'shop' }),
  // @ts-expect-error `price` isn't declared.
  invariant: (nodes) => nodes.find(({ price }) => price < 0)?.id,
};

// @ts-expect-error The field is named `isLeader`.
export const misspelled: View<Context> = { node: () => ({ leader: true }) };
