import { dirname, isAbsolute, join } from 'node:path';
import type { Plugin } from 'rolldown';
import { ImportResolver } from '../typescript/import-resolver.ts';

/** Resolves a package normally if the `paths` of `tsconfig.json` only locate its types. */
export const typeOnlyPaths: Plugin = {
  name: 'type-only-paths',
  resolveId: {
    filter: { id: /^[^./\0]/ },
    async handler(id, importer = '', { kind }) {
      if (!isAbsolute(importer)) return undefined;
      const { ResolverFactory } = await import('rolldown/experimental');
      if (!new ImportResolver(ResolverFactory).hasTypeOnlyPath(id, importer)) return undefined;
      // A file in `node_modules` finds the same packages, but `tsconfig.json` doesn't apply to it.
      return this.resolve(id, join(dirname(importer), 'node_modules/index.js'), { kind });
    },
  },
};
