/** The label and URL of a header link, and an element ID if the page's script looks for it. */
export type HeaderLink = readonly [name: string, url: string, id?: string];

const SITE_LINKS: readonly HeaderLink[] = [
  ['Runs', '/'],
  ['Live', '/nodes'],
  ['Play', '/play'],
];

/** A titled group of header links, usually to the pages of one run. */
export interface RunPages {
  /** The group's title, as HTML. */
  title: string;
  pages: readonly HeaderLink[];
}

/**
 * Inserts the site's navigation header into an HTML page.
 *
 * @param currentUrl The page's URL in the form that links use. The matching link is marked as
 *   current.
 */
export function addSiteHeader(page: string, currentUrl: string, run?: RunPages): string {
  const toLink = ([name, url, id]: HeaderLink) => {
    const idAttribute = id ? ` id="${id}"` : '';
    const currentAttribute = url === currentUrl ? ' aria-current="page"' : '';
    return `<a href="${url}"${idAttribute}${currentAttribute}>${name}</a>`;
  };
  const runLinks = run && `<span>${run.title}</span>${run.pages.map(toLink).join('')}`;
  const links = `<b>maelstate</b>${SITE_LINKS.map(toLink).join('')}${runLinks ?? ''}`;
  return page.replace(
    '<body>',
    () => `<body>\n<nav class="site" aria-label="Pages">${links}</nav>`,
  );
}
