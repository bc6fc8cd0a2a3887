// The rules that the bundler, `maelstate/typescript`, and the Jest preset add to module resolution.
import { join } from 'node:path';
import { packageFolder } from '../package-folder.ts';

/**
 * Packages that a user's module can import without installing them: maelstate and some of its
 * dependencies.
 */
export const PROVIDED_PACKAGES = /^(maelstate|xstate|typebox)(\/|$)/;

/*
 * A module often defines a machine next to the UI component that uses it. The component is never
 * rendered here, but the module must load.
 */

/** Style sheets and images that components import. They load as empty modules. */
export const ASSET_EXTENSIONS = [
  'css',
  'scss',
  'sass',
  'less',
  'svg',
  'png',
  'jpg',
  'jpeg',
  'gif',
  'webp',
];

export const ASSET_FILE = new RegExp(`\\.(${ASSET_EXTENSIONS.join('|')})$`);

/** Matches the import that compiled JSX has, such as `react/jsx-runtime`. */
export const JSX_RUNTIME_IMPORT = /^[^.].*\/jsx(-dev)?-runtime$/;

/** Replaces a JSX runtime that is not installed. */
export const FALLBACK_JSX_RUNTIME = join(packageFolder, 'dist/jsx-runtime.js');
