// Private copies of files for the twin, which exists only for compatibility (see `index.ts`).
//
// Only the patched `fs` functions see the copies. Writes through native addons, shared descriptors,
// exit listeners, and rarer functions such as `mkdtempSync` reach the real files. The copy of a link
// is a regular file. An error that the twin throws in an `fs` callback ends the process.
import { AsyncLocalStorage } from 'node:async_hooks';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The functions that change files, and the positions of the paths that they change. */
const WRITERS: Record<string, number[]> = {
  appendFile: [0],
  copyFile: [1],
  cp: [1],
  link: [0, 1],
  mkdir: [0],
  open: [0],
  rename: [0, 1],
  rm: [0],
  rmdir: [0],
  symlink: [1],
  truncate: [0],
  unlink: [0],
  writeFile: [0],
};

/** The functions that use a file's copy if it has one, but never create a copy. */
const READERS = [
  'readFile',
  'readdir',
  'readlink',
  'opendir',
  'realpath',
  'exists',
  'access',
  'stat',
  'lstat',
  'statfs',
  'chmod',
  'chown',
  'utimes',
  'mkdtemp',
];

type Entry = string | fs.Dirent;
const getName = (entry: Entry) => String((entry as fs.Dirent).name ?? entry);

/** Changes the parent path of an entry from a listing of `copy` to its path in `directory`. */
function replaceParent(entry: Entry, copy: string, directory: string): Entry {
  if (!(entry instanceof fs.Dirent)) return entry;
  const subdirectory = relative(copy, entry.parentPath);
  const parentPath = subdirectory ? join(directory, subdirectory) : directory;
  // Node.js 20 also has the alias `path`.
  return Object.assign(entry, { parentPath }, Object.hasOwn(entry, 'path') && { path: parentPath });
}

/** Marks a patched function, and holds the storage that all copies of this module share. */
const KEY = Symbol.for('maelstate.privateFiles');
const shared = fs as { [KEY]?: AsyncLocalStorage<PrivateFiles | undefined> };
const getStorage = () => (shared[KEY] ??= new AsyncLocalStorage());

/**
 * Keeps a twin from changing real files. A synchronous write goes to a temporary copy of the file,
 * which later reads also use. An asynchronous write never completes, as usual in simulated time.
 */
export class PrivateFiles {
  readonly #copied = new Set<string>();
  #directory: string | undefined;
  #isClosed = false;

  /** Patches `fs` where necessary, because restoring a test's spy can remove an earlier patch. */
  constructor() {
    for (const name of [...READERS, ...Object.keys(WRITERS)]) {
      patch(fs, `${name}Sync`);
      patch(fs, name);
      patch(fs.promises, name);
    }
  }

  /** Uses the copies in a function, and in all work that the function starts. */
  run<T>(callback: () => T): T {
    return getStorage().run(this, callback);
  }

  /** Deletes the copies. */
  close(): void {
    if (this.#directory) fs.rmSync(this.#directory, { recursive: true, force: true });
    this.#copied.clear();
    this.#directory = undefined;
    this.#isClosed = true;
  }

  /** Returns the path to use instead of `file`. A file descriptor is returned unchanged. */
  redirect(file: unknown, isWrite: boolean): unknown {
    if (typeof file !== 'string' && !(file instanceof URL) && !Buffer.isBuffer(file)) return file;
    const path = resolve(file instanceof URL ? fileURLToPath(file) : String(file));
    // `realpath` and `mkdtemp` can return the path of a copy.
    if (this.#directory && path.startsWith(this.#directory)) return file;
    const hasCopy = this.#hasCopy(path);
    if (!hasCopy && !isWrite) return file;
    this.#directory ??= fs.mkdtempSync(join(fs.realpathSync(tmpdir()), 'maelstate-twin-'));
    // The callback of a real read can write after the run has ended.
    if (this.#isClosed) queueMicrotask(() => this.close());
    const copy = this.#getCopyPath(path);
    if (!hasCopy) this.#createCopy(path, copy);
    return copy;
  }

  /** Redirects an asynchronous read, which never completes if `close` deletes its copy first. */
  readAsync(args: unknown[], read: (args: unknown[]) => unknown): unknown {
    const path = this.redirect(args[0], false);
    if (path === args[0]) return read(args);
    const callback = args.at(-1);
    if (typeof callback !== 'function') {
      const result = Promise.resolve(read(args.with(0, path)));
      return result.finally(() => this.#isClosed && new Promise(() => {}));
    }
    const complete = (...results: unknown[]) => {
      if (!this.#isClosed) callback(...results);
    };
    return read([path, ...args.slice(1, -1), complete]);
  }

  /** Lists a directory. Copies replace real entries, but keep the real paths. */
  list(directory: string, read: (path: string) => Entry[]): Entry[] {
    if (!this.#directory) return read(directory);
    const copy = this.#getCopyPath(resolve(directory));
    const readCopy = () => read(copy).map((entry) => replaceParent(entry, copy, directory));
    if (this.#hasCopy(resolve(directory))) return readCopy();
    const hasCopy = (entry: Entry) =>
      this.#hasCopy(resolve((entry as fs.Dirent).parentPath ?? directory, getName(entry)));
    const copies = fs.existsSync(copy) ? readCopy().filter(hasCopy) : [];
    const entries = [...read(directory).filter((entry) => !hasCopy(entry)), ...copies];
    if (copies.length === 0) return entries;
    return entries.toSorted((a, b) => (getName(a) < getName(b) ? -1 : 1));
  }

  #getCopyPath(path: string): string {
    return join(this.#directory!, path.replace(/^(\w):/, '$1'));
  }

  #hasCopy(path: string): boolean {
    return this.#copied.has(path) || (dirname(path) !== path && this.#hasCopy(dirname(path)));
  }

  #createCopy(path: string, copy: string): void {
    // A recursive `mkdir` also creates the missing parents.
    const parent = dirname(path);
    if (parent !== path && !fs.existsSync(parent)) return this.#createCopy(parent, dirname(copy));
    fs.mkdirSync(dirname(copy), { recursive: true });
    const stats = fs.statSync(path, { throwIfNoEntry: false });
    const filter = (source: string) => !this.#copied.has(source);
    if (stats?.isFile()) fs.copyFileSync(path, copy);
    if (stats?.isDirectory()) fs.cpSync(path, copy, { recursive: true, dereference: true, filter });
    this.#copied.add(path);
  }
}

function patch(owner: object, name: string): void {
  const real = Reflect.get(owner, name);
  if (!real || KEY in real) return;
  const storage = getStorage();
  const operation = name.replace(/Sync$/, '');
  const isAsync = operation === name;
  // The function may be a test's spy, whose properties must stay current.
  const patched = new Proxy(real, {
    has: (_, key) => key === KEY || key in real,
    apply(_, self, args) {
      const files = storage.getStore();
      if (!files) return Reflect.apply(real, self, args);
      if (isAsync && READERS.includes(operation))
        return files.readAsync(args, (redirected) => Reflect.apply(real, self, redirected));
      // The functions of `fs` call each other, and must not redirect a path twice.
      return storage.run(undefined, () => {
        if (operation === 'readdir' && args[0] instanceof URL) args[0] = fileURLToPath(args[0]);
        if (operation === 'readdir' && typeof args[0] === 'string')
          return files.list(args[0], (path) => real(path, args[1]));
        const written = getWrittenPositions(operation, args);
        if (isAsync && written.length > 0) return new Promise(() => {});
        for (const position of new Set([0, ...written]))
          args[position] = files.redirect(args[position], written.includes(position));
        return Reflect.apply(real, self, args);
      });
    },
  });
  Reflect.set(owner, name, patched);
}

function getWrittenPositions(operation: string, [path, flags]: unknown[]): number[] {
  if (operation === 'open' && (!flags || flags === 'r' || typeof flags === 'function')) return [];
  // Making sure that a directory exists must not copy all its files.
  if (operation === 'mkdir' && fs.existsSync(path as string)) return [];
  return WRITERS[operation] ?? [];
}
