import { basename, delimiter, dirname, join, relative, resolve, sep } from 'node:path';
import { isInstalled, packageManager } from '../../bundler/packages/package-manager.ts';
import { packageFolder } from '../../package-folder.ts';

/** The name of the command in help text and error messages. */
export const commandName = 'maelstate';

/** The start of a command line that the user can run from the working directory. */
export const commandLine = resolveCommandLine({
  executable: process.argv[1] ?? commandName,
  workingFolder: process.cwd(),
  packageFolder,
  path: process.env.PATH ?? '',
  exec: packageManager.exec,
  isDependency: isInstalled(commandName, '.'),
});

interface Invocation {
  /** The file that the user started. */
  executable: string;
  workingFolder: string;
  packageFolder: string;
  /** The value of the `PATH` environment variable. */
  path: string;
  /** The package manager's command that runs an executable, such as `npx`. */
  exec: string;
  /** Whether maelstate is installed in the project. */
  isDependency: boolean;
}

/**
 * Returns a command such as `npx maelstate` in a project or a clone, and `maelstate` if the command
 * is on the PATH. Anywhere else, npx would download another copy, so this returns the path of the
 * executable.
 */
export function resolveCommandLine(invocation: Invocation): string {
  const directory = dirname(invocation.executable);
  // pnpm and Yarn start the file in the package, and not a link in `.bin`.
  const isInNodeModules = directory.split(sep).includes('node_modules');
  if (isInNodeModules && invocation.isDependency) return `${invocation.exec} ${commandName}`;
  if (directory.endsWith(`node_modules${sep}.bin`)) return `npx ${commandName}`;
  const isOnPath =
    basename(invocation.executable) === commandName &&
    invocation.path.split(delimiter).some((entry) => entry && resolve(entry) === directory);
  if (isOnPath) return commandName;
  const isInClone = `${invocation.workingFolder}${sep}`.startsWith(invocation.packageFolder + sep);
  if (isInClone) return `npx ${commandName}`;
  return relative(invocation.workingFolder, join(invocation.packageFolder, 'bin', commandName));
}
