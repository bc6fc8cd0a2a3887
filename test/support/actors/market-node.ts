import { serve } from 'maelstate/service';
import order from '../../examples/marketplace/order.ts';
import shipment from '../../examples/marketplace/shipment.ts';
import * as warehouse from '../../examples/marketplace/warehouse.ts';

/** Runs one node of a three-node marketplace cluster. */
const { PORT, DATA_DIR = '', NATS = '', ID = '' } = process.env;
await serve(
  { order, shipment, warehouse },
  {
    port: Number(PORT),
    dataDir: DATA_DIR,
    nats: NATS,
    cluster: 'default',
    nodes: ['n0', 'n1', 'n2'],
    id: ID,
    electionTimeout: 1000,
  },
);
