import type { InputOptions, Plugin } from 'rolldown';

/*
 * A `.tsx` or `.jsx` module often defines a machine next to the UI component that uses it. The component is never
 * rendered here, but the module must load.
 */

/** Style sheets and images that components import. They are bundled as empty modules. */
export const assetModuleTypes: NonNullable<InputOptions['moduleTypes']> = Object.fromEntries(
  ['css', 'scss', 'sass', 'less', 'svg', 'png', 'jpg', 'jpeg', 'gif', 'webp'].map((extension) => [
    `.${extension}`,
    'empty',
  ]),
);

const FALLBACK_ID = '\0jsx-runtime';

const FALLBACK_CODE = `export const Fragment = 'Fragment';
export const jsx = (type, props, key) => ({ type, props, key });
export { jsx as jsxs, jsx as jsxDEV };`;

/** Compiles JSX elements to plain objects if the JSX runtime, such as React, is not installed. */
export const jsxRuntimeFallback: Plugin = {
  name: 'jsx-runtime-fallback',
  resolveId: {
    filter: { id: /^[^.].*\/jsx(-dev)?-runtime$/ },
    async handler(id, importer) {
      return (await this.resolve(id, importer, { skipSelf: true })) ?? FALLBACK_ID;
    },
  },
  load: { filter: { id: new RegExp(`^${FALLBACK_ID}$`) }, handler: () => FALLBACK_CODE },
};
