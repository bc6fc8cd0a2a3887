import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';

const ROOT_PAGES = ['README.md', 'CONTRIBUTING.md', 'SECURITY.md', 'CHANGELOG.md'];

/** Skips hidden directories, which tests create and delete while the site is built. */
function listMarkdownFiles(root: string, directory: string): string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return entry.name.startsWith('.') ? [] : listMarkdownFiles(root, path);
    return path.endsWith('.md') ? [path] : [];
  });
}

/**
 * Reads the repository's Markdown files, from which the site is built, and resolves their links.
 */
export class Repository {
  readonly #root: string;
  /** The paths of the Markdown files, relative to the repository root. */
  readonly markdownPaths: readonly string[];

  constructor(root: string) {
    this.#root = root;
    const markdownFiles = ['docs', 'machines', 'src', 'test'].flatMap((directory) =>
      listMarkdownFiles(root, directory),
    );
    const siteOnly = /^src\/site\/(?!README)/; // Pages that exist only on the site.
    this.markdownPaths = [...ROOT_PAGES, ...markdownFiles]
      .filter((path) => !siteOnly.test(path))
      .toSorted();
  }

  read(path: string): string {
    return readFileSync(join(this.#root, path), 'utf8');
  }

  /**
   * The source files and directories that the documentation links to, and the files in those
   * directories.
   */
  get sourcePaths(): string[] {
    const linked = this.markdownPaths.flatMap((text) =>
      [...this.read(text).matchAll(/\]\((?!\w+:|#)([^)#]+)/g)].map(([, path = '']) =>
        normalize(join(dirname(text), path)).replace(/\/$/, ''),
      ),
    );
    const sourcePaths = linked.filter((path) => this.#isCode(path));
    const directoryFiles = sourcePaths
      .filter((path) => this.#isDirectory(path))
      .flatMap((path) => this.listSourceFiles(path));
    return [...new Set([...sourcePaths, ...directoryFiles])].toSorted();
  }

  /**
   * The workload of each node that the documentation embeds as an interactive cluster, by node
   * name.
   */
  get embeddedNodes(): Map<string, string> {
    const texts = [...this.markdownPaths, 'src/site/index.md'].map((text) => this.read(text));
    const blocks = texts.flatMap((text) => [...text.matchAll(/^```sh\n([^`]+)```$/gm)]);
    const clusters = blocks.flatMap(([, commands = '']) => parsePlayCommand(commands) ?? []);
    return new Map(clusters.map(({ node, workload }) => [node, workload]));
  }

  /**
   * Returns the source files directly inside a directory, or an empty array if `path` is a file.
   */
  listSourceFiles(path: string): string[] {
    if (!this.#isDirectory(path)) return [];
    return readdirSync(join(this.#root, path))
      .map((name) => join(path, name))
      .filter((file) => this.#isCode(file) && !this.#isDirectory(file));
  }

  /**
   * Converts a Markdown link to its URL on the site.
   *
   * @param from The path of the file that contains the link.
   */
  resolveLink(from: string, link: string): string {
    if (/^(\w+:|#|\/)/.test(link)) return link;
    const [, path = '', rest = ''] = /^([^?#]*)(.*)$/.exec(link) as RegExpExecArray;
    const target = normalize(join(dirname(from), path)).replace(/\/$/, '');
    if (target.endsWith('.md')) return `/${toPagePath(target)}${rest}`;
    const readme = join(target, 'README.md');
    if (this.markdownPaths.includes(readme)) return `/${toPagePath(readme)}${rest}`;
    return `/code/${target}.html`; // Some web servers require the extension.
  }

  #isCode(path: string): boolean {
    const isMarkdown = path.endsWith('.md') || this.markdownPaths.includes(join(path, 'README.md'));
    const isAsset = /\.(png|svg|html)$/.test(path);
    return !isMarkdown && !isAsset && existsSync(join(this.#root, path));
  }

  #isDirectory(path: string): boolean {
    return statSync(join(this.#root, path)).isDirectory();
  }
}

/** An example node that the documentation runs with `maelstate play`. */
interface EmbeddedCluster {
  node: string;
  workload: string;
  /** The name of the initial scenario, if the command selects one. */
  run: string | undefined;
}

/**
 * Parses a code block that consists of one `maelstate play` command. Returns `undefined` for other
 * blocks.
 */
export function parsePlayCommand(commands: string): EmbeddedCluster | undefined {
  const match =
    /^npx maelstate play -w (\S+) --bin machines\/(\S+)\/\2\.ts(?: --script machines\/\2\/scenarios\/\d+-(\S+)\.txt)?\n$/.exec(
      commands,
    );
  if (!match) return undefined;
  const [, workload = '', node = '', run] = match;
  return { node, workload, run: run?.replaceAll('-', ' ') };
}

/** Returns the site page for a Markdown file. A directory's README becomes its index page. */
export function toPagePath(path: string): string {
  if (path === 'README.md') return 'start.md';
  return path.replace(/(^|\/)README\.md$/, '$1index.md');
}

/** Converts a heading to an anchor, using GitHub's rules so that links work in both places. */
export function toHeadingAnchor(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}_ -]/gu, '')
    .replaceAll(' ', '-');
}
