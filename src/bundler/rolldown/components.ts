import type { InputOptions, Plugin } from 'rolldown';
import { ASSET_EXTENSIONS, FALLBACK_JSX_RUNTIME, JSX_RUNTIME_IMPORT } from '../import-rules.ts';

export const assetModuleTypes: NonNullable<InputOptions['moduleTypes']> = Object.fromEntries(
  ASSET_EXTENSIONS.map((extension) => [`.${extension}`, 'empty']),
);

/** Compiles JSX elements to plain objects if the JSX runtime, such as React, is not installed. */
export const jsxRuntimeFallback: Plugin = {
  name: 'jsx-runtime-fallback',
  resolveId: {
    filter: { id: JSX_RUNTIME_IMPORT },
    async handler(id, importer) {
      return (await this.resolve(id, importer, { skipSelf: true })) ?? FALLBACK_JSX_RUNTIME;
    },
  },
};
