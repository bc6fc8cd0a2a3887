// Serves jobs as a group, or as two separate services. The arguments are "group" or "serve", and the options as JSON.
import { serve } from 'maelstate/service';
import job, { application, createJob } from './job.ts';

const [entry, json = ''] = process.argv.slice(2);
const options = { ...JSON.parse(json), totalTimeoutMs: Infinity };
const port = Number(process.env.PORT);
const helper = createJob('helper');

async function start() {
  if (entry === 'group') {
    const group = await serve({ job, helper }, { ...options, port });
    return { own: group.job, other: group.helper, close: () => group.close() };
  }
  const { dataDir, cluster } = options;
  const [own, other] = await Promise.all([
    serve(job, { ...options, port }),
    serve(helper, {
      ...options,
      ...(dataDir && { dataDir: `${dataDir}-helper` }),
      ...(cluster && { cluster: `${cluster}-helper` }),
    }),
  ]);
  return { own, other, close: () => Promise.all([own.close(), other.close()]) };
}

const { close } = await (application.clients = start());
process.once('SIGTERM', async () => {
  await close();
  process.exit();
});
process.stderr.write('The application has started\n');
