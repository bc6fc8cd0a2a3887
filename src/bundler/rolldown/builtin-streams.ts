import type { Plugin } from 'rolldown';
import { findInstalledPackage } from '../packages/installed-package.ts';

/**
 * Gives `node:stream` to the two packages behind `ndjson`. They ask for `readable-stream`, a copy of it
 * that a node would have to parse and load at every start. Without this, the `startup` benchmark takes
 * 7% more CPU time until `init_ok`.
 */
export const builtinStreams: Plugin = {
  name: 'builtin-streams',
  resolveId: {
    filter: { id: /^readable-stream$/ },
    handler(_, importer = '') {
      const name = findInstalledPackage(importer)?.name;
      return name === 'split2' || name === 'through2' ? this.resolve('node:stream') : undefined;
    },
  },
};
