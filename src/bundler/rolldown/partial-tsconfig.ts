import { readFileSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import type { Plugin } from 'rolldown';
import { compileTypeScript } from '../typescript/compile.ts';
import { mapImportPath, readCompilerOptions } from '../typescript/tsconfig.ts';

/** Replaces Rolldown's own use of `tsconfig.json` when that file refers to a missing one. */
export const partialTsconfig: Plugin = {
  name: 'partial-tsconfig',
  resolveId: {
    filter: { id: /^[^./\0]/ },
    async handler(id, importer = '', { kind }) {
      if (!isAbsolute(importer) || /[\\/]node_modules[\\/]/.test(importer)) return undefined;
      for (const path of mapImportPath(id, readCompilerOptions(importer))) {
        const found = await this.resolve(path, importer, { kind });
        if (found) return found;
      }
      return undefined;
    },
  },
  load: {
    filter: { id: /\.([mc]?ts|tsx)$/ },
    async handler(file) {
      const compiler = await import('rolldown/utils');
      return { ...compileTypeScript(compiler, file, readFileSync(file, 'utf8')), moduleType: 'js' };
    },
  },
};
