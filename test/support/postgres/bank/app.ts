import { serve } from 'maelstate/service';
import pg from 'pg';
import * as account from './account.ts';

// An application that embeds the service. With POOL_SIZE, it shares its pool with the service.
const { PORT, MAELSTATE_POSTGRES: url = '', POOL_SIZE, SERVICE_OPTIONS = '{}' } = process.env;
const pool = POOL_SIZE ? new pg.Pool({ connectionString: url, max: Number(POOL_SIZE) }) : undefined;
pool?.on('error', () => {});
account.jobs['query'] = async () => void (await pool?.query('SELECT pg_sleep(4)'));

const options = { port: Number(PORT), postgres: pool ?? url, ...JSON.parse(SERVICE_OPTIONS) };
const service = await serve(account, options);
process.on('SIGTERM', () => void service.close().then(() => process.exit()));
