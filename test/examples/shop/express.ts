import { getRequestListener } from '@hono/node-server';
import express from 'express';
import { serve } from 'maelstate/service';
import * as order from './order.ts';

const { PORT = '3000', DATA_DIR = 'data' } = process.env;
const orders = await serve(order, { dataDir: DATA_DIR, path: '/orders' });

const app = express();
const handle = (request: Request) => orders.fetch(request, () => true); // For local use only.
// Mount the service before express.json(), which consumes the request body.
app.all(/^\/orders/, getRequestListener(handle, { overrideGlobalObjects: false }));
app.use(express.json());
app.post('/cart/:id/:item', async (request, response) => {
  const { id, item } = request.params;
  const { taken, context: cart } = await orders.send(id, { type: 'add', item });
  if (!taken) response.status(409).send('This order no longer accepts items.\n');
  else response.send(`Your cart has ${cart.items.join(', ')}.\n`);
});

app.listen(Number(PORT), '127.0.0.1');
