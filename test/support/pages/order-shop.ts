import { readFileSync } from 'node:fs';
import { serve as listen } from '@hono/node-server';
import { Hono } from 'hono';
import { serve } from 'maelstate/service';
import order from '../../examples/react/order.ts';

// A web server that embeds the order service and serves a page that displays one order.

const { PORT, DATA_DIR = '', SCRIPT = '' } = process.env;
const orders = await serve(order, { dataDir: DATA_DIR, path: '/orders' });

const app = new Hono();
app.get('/', (context) =>
  context.html('<title>Order</title><script type="module" src="/page.js"></script>'),
);
app.get('/page.js', (context) => {
  return context.body(readFileSync(SCRIPT, 'utf8'), 200, { 'content-type': 'text/javascript' });
});
app.all('/orders/*', (context) => orders.fetch(context.req.raw, () => true));

listen({ fetch: app.fetch, hostname: '127.0.0.1', port: Number(PORT) }, ({ port }) => {
  process.stderr.write(`open at http://127.0.0.1:${port}/\n`);
});
