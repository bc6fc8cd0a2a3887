/** @jsxImportSource react */
import { useSelector } from '@xstate/react';
import { connect, type LiveActor } from 'maelstate/client';
import { createRoot } from 'react-dom/client';
import type order from './order.ts';

const orders = await connect<typeof order>('order', { address: '/orders' });

function Order({ actor }: { actor: LiveActor<typeof order> }) {
  const items = useSelector(actor, ({ context }) => context.items);
  const isPaid = useSelector(actor, (snapshot) => snapshot.matches('paid'));
  const error = useSelector(actor, (snapshot) => snapshot.error);
  return (
    <>
      <p>
        {items.join(', ')}: {isPaid ? 'paid' : 'to be paid'}
      </p>
      <button onClick={() => actor.send({ type: 'checkout' })}>Check out</button>
      {error !== undefined && (
        <button onClick={() => orders.retry(actor.id)}>Retry ({error})</button>
      )}
    </>
  );
}

const root = createRoot(document.body);
root.render(<Order actor={await orders.actor('42')} />);
