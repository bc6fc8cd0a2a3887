import { dirname, join } from 'node:path';
import { toPagePath, type Repository } from './repository.ts';

interface SidebarItem {
  text: string;
  link?: string;
  items?: SidebarItem[];
}

const INDEX = 'docs/README.md';

/** The pages that have subpages. Each pattern matches the text and path of a link to a subpage. */
const SUBPAGE_LINKS: Record<string, RegExp> = {
  'machines/README.md': /^\| \[(\d.*?)\]\((.*?)\)/gm,
  'docs/reference/api/README.md': /^\| \[`(.*?)`\]\((.*?)\)/gm,
};

/**
 * Builds the sidebar from the documentation index, with one group for each subsection. Groups
 * are not collapsible, because VitePress renders that as nested buttons, which fail accessibility
 * checks.
 */
export function createSidebar(repository: Repository): SidebarItem[] {
  function createItems(page: string, markdown: string, linkPattern: RegExp): SidebarItem[] {
    return [...markdown.matchAll(linkPattern)].map(([, text = '', link = '']) => {
      const path = join(dirname(page), link);
      const subpageLinks = SUBPAGE_LINKS[path];
      return {
        text,
        link: `/${toPagePath(path).replace(/(index)?\.md$/, '')}`,
        ...(subpageLinks && {
          items: createItems(path, repository.read(path), subpageLinks),
        }),
      };
    });
  }

  const [, ...sections] = repository.read(INDEX).split(/^### /m);
  return sections.map((section) => ({
    text: section.slice(0, section.indexOf('\n')),
    items: createItems(INDEX, section, /^- \[(.*?)\]\((.*?)\)/gm),
  }));
}
