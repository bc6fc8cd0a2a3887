// Preloaded with `--import`. Answers each message from the parent with the heap size after garbage collection.
import { collectGarbage } from '../../support/process-time.mjs';

process.on('message', () => {
  collectGarbage();
  process.send(process.memoryUsage().heapUsed);
});
process.channel?.unref();
