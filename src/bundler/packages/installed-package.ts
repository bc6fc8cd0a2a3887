import { join } from 'node:path';
import { packageFolder } from '../../package-folder.ts';

export interface InstalledPackage {
  name: string;
  /** Ends with a path separator. */
  directory: string;
}

const PACKAGE_DIRECTORY = /^.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)[\\/]/;

/** Returns whether a file is part of maelstate's build, wherever maelstate is installed. */
export const isOwnFile = (file: string): boolean => file.startsWith(join(packageFolder, 'dist/'));

/** Returns the package in `node_modules` that contains a file, unless that package is maelstate. */
export function findInstalledPackage(file: string): InstalledPackage | undefined {
  const [directory, name] = PACKAGE_DIRECTORY.exec(file) ?? [];
  if (!directory || !name || isOwnFile(file)) return undefined;
  return { name: name.replace('\\', '/'), directory };
}
