import { serve as listen } from '@hono/node-server';
import { Hono } from 'hono';
import { serve } from 'maelstate/service';
import * as order from './order.ts';

const { PORT = '3000', DATA_DIR = 'data' } = process.env;
const orders = await serve(order, { dataDir: DATA_DIR, path: '/orders' });

const app = new Hono();
app.post('/cart/:id/:item', async (context) => {
  const { id, item } = context.req.param();
  const { taken, context: cart } = await orders.send(id, { type: 'add', item });
  if (!taken) return context.text('This order no longer accepts items.\n', 409);
  return context.text(`Your cart has ${cart.items.join(', ')}.\n`);
});
// Allows every request, which is safe only because the server listens on the loopback interface.
app.all('/orders/*', (context) => orders.fetch(context.req.raw, () => true));

const server = listen({ fetch: app.fetch, hostname: '127.0.0.1', port: Number(PORT) });

async function shutDown() {
  server.close(); // Stops accepting connections. Don't wait for the open ones.
  await orders.close();
  // Exits even if a connection stays open or a promise ignores its signal.
  setTimeout(() => process.exit(), 1000).unref();
}
process.once('SIGTERM', shutDown).once('SIGINT', shutDown);
