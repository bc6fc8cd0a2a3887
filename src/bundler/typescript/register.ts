/**
 * Registers TypeScript loader hooks, so that `node --import maelstate/typescript FILE` works on
 * every supported Node.js version.
 */
import * as nodeModule from 'node:module';

const { register, registerHooks } = nodeModule as typeof nodeModule & {
  registerHooks?: (hooks: object) => void;
};
process.setSourceMapsEnabled(true);
if (registerHooks) registerHooks(await import('./hooks.ts'));
else register('./typescript-hooks.js', import.meta.url);
