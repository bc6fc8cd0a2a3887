import { serve } from 'maelstate/service';
import * as order from './order.ts';
import * as shipment from './shipment.ts';
import * as warehouse from './warehouse.ts';

const { PORT = '4280', DATA_DIR = 'data' } = process.env;
await serve({ order, shipment, warehouse }, { port: Number(PORT), dataDir: DATA_DIR });
