// Preloaded to disturb the syncs of a compaction. `SYNC` is a delay in milliseconds, or `fails`.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

/** The number of compactions that have started. */
export const compactions = { count: 0 };

const { SYNC } = process.env;
const { fsync, openSync } = fs;
// Appends don't call this function.
fs.fsync = (file, done) => {
  if (SYNC === 'fails') done(Object.assign(new Error('EIO'), { code: 'EIO' }));
  else setTimeout(() => fsync(file, done), Number(SYNC));
};
fs.openSync = (path, flags, mode) => {
  if (String(path).endsWith('.compacted') && flags === 'w')
    process.stderr.write(`Compaction ${++compactions.count} has started\n`);
  return openSync(path, flags, mode);
};
syncBuiltinESMExports();
