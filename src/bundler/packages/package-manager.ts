import { createRequire } from 'node:module';
import { resolve, sep } from 'node:path';
import { packageFolder } from '../../package-folder.ts';
import { findInAncestors } from '../find-in-ancestors.ts';

/** The starts of the commands that maelstate suggests. */
export interface PackageManager {
  name: 'npm' | 'pnpm' | 'yarn';
  /** Adds packages to the project. */
  add: string;
  /** Runs the executable of an installed package. */
  exec: string;
  /** Installs the optional dependencies that an earlier installation skipped. */
  installOptional: string;
}

const packageManagers = {
  npm: {
    name: 'npm',
    add: 'npm install',
    exec: 'npx',
    installOptional: 'npm install --include=optional',
  },
  pnpm: { name: 'pnpm', add: 'pnpm add', exec: 'pnpm', installOptional: 'pnpm install --force' },
  yarn: { name: 'yarn', add: 'yarn add', exec: 'yarn', installOptional: 'yarn install' },
} satisfies Record<string, PackageManager>;

/** Whether Yarn's Plug'n'Play resolves packages, in which case there is no `node_modules`. */
export const isPlugAndPlay = 'pnp' in process.versions;

/** The package manager that installed or started maelstate. */
export const packageManager: PackageManager = detectPackageManager();

function detectPackageManager(): PackageManager {
  const [agent] = (process.env.npm_config_user_agent ?? '').split('/');
  if (agent === 'pnpm') return packageManagers.pnpm;
  // Unlike pnpm, npx also finds an executable from a subdirectory of the project.
  if (packageFolder.includes(`${sep}.pnpm${sep}`)) return { ...packageManagers.pnpm, exec: 'npx' };
  return agent === 'yarn' || isPlugAndPlay ? packageManagers.yarn : packageManagers.npm;
}

/** Returns whether a module in `folder` can import a package. */
export function isInstalled(name: string, folder: string): boolean {
  // `require` also searches NODE_PATH, where pnpm lists the dependencies of maelstate.
  if (!isPlugAndPlay)
    return findInAncestors(resolve(folder), `node_modules/${name}/package.json`) !== undefined;
  try {
    createRequire(resolve(folder, 'any.js')).resolve(`${name}/package.json`);
    return true;
  } catch {
    return false;
  }
}
