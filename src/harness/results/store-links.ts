// Maelstrom's links in a store: `current` points to the run that started last, and `latest` and
// `<workload>/latest` point to the run that finished last.
import { existsSync, lstatSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** Points a symbolic link to a run directory. The change is atomic, so runs can share a store. */
export function pointLink(link: string, folder: string): void {
  const temporaryLink = `${link}-${process.pid}`;
  try {
    rmSync(temporaryLink, { force: true });
    symlinkSync(relative(dirname(link), folder), temporaryLink);
    renameSync(temporaryLink, link);
  } finally {
    rmSync(temporaryLink, { force: true });
  }
}

/**
 * Points each dangling link to the newest matching run, or deletes the link if there is none.
 *
 * @param workloadFolders The store's subdirectories.
 * @param runFolders The run directories of both tools, newest first.
 */
export function repairLinks(
  root: string,
  workloadFolders: readonly string[],
  runFolders: readonly string[],
): void {
  const finished = runFolders.filter((folder) =>
    ['results.edn', 'results.json'].some((name) => existsSync(join(folder, name))),
  );
  repairLink(join(root, 'current'), runFolders[0]);
  repairLink(join(root, 'latest'), finished[0]);
  for (const parent of workloadFolders) {
    const newest = finished.find((folder) => dirname(folder) === parent);
    repairLink(join(parent, 'latest'), newest);
  }
}

function repairLink(link: string, folder: string | undefined): void {
  const isLink = lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink();
  if (!isLink || existsSync(link)) return;
  if (folder === undefined) rmSync(link, { force: true });
  else pointLink(link, folder);
}
