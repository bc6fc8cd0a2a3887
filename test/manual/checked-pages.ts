/** The guides whose subject is gossip, but whose path doesn't say so. */
const GOSSIP_GUIDES = new Set(['docs/how-to/expire-keys.md', 'machines/flags/README.md']);

/** Returns whether a page is the README, a tutorial, or a gossip guide. The others run only at full size. */
export const isCheckedInEveryRun = (page: string): boolean =>
  /^README\.md$|^docs\/tutorials\/|^docs\/how-to\/.*gossip/.test(page) || GOSSIP_GUIDES.has(page);
