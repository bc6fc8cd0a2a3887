import { ReadableStream } from 'node:stream/web';
import type { Json } from '../../node/wire/json/json-value.ts';
import { UsageError } from '../../node/wire/usage-error.ts';

/*
 * A backup of actors can exceed memory, so the maps that can be large come last in its JSON, with
 * one page of entries per line. Any JSON parser reads the same value as without the line breaks.
 *
 *   {"snapshot":{…,"applied":{…,"state":{…,"actors":{
 *   "a":{…},"b":{…}
 *   ,"c":{…}
 *   },"keys":{
 *   },"earlierKeys":{
 *   }}}}}
 */

export const PAGED_MAPS = ['actors', 'keys', 'earlierKeys'] as const;

export type PagedMap = (typeof PAGED_MAPS)[number];

/** The line after each map's pages. */
const CLOSING_LINES = { actors: '},"keys":{', keys: '},"earlierKeys":{', earlierKeys: '}}}}}' };

const FIRST_LINE_END = ',"actors":{';

/** The text that follows the first line if all paged maps are empty, without line breaks. */
const EMPTY_MAPS_SUFFIX = Object.values(CLOSING_LINES).join('');

const NEWLINE = 0x0a;

export interface BackupPage {
  map: PagedMap;
  /** One or more members of a JSON object, separated by commas. */
  text: string;
}

/** Pages in the order of `PAGED_MAPS`. `return` releases their source, even before the first page is read. */
export interface BackupPages extends AsyncIterableIterator<BackupPage> {
  return(): Promise<IteratorResult<BackupPage>>;
}

/** The part of a backup's snapshot that holds the actor store's state. */
export interface ActorsSnapshot {
  applied: { state: Record<string, unknown> };
}

export function parsePage({ text }: BackupPage): [key: string, value: unknown][] {
  try {
    return Object.entries(JSON.parse(`{${text}}`));
  } catch {
    throw createIncompleteError();
  }
}

/** Yields the JSON of `head`, with the pages in its snapshot. If the pages fail, the JSON stays unfinished. */
export async function* encodePages(
  head: { snapshot: Json },
  pages: AsyncIterable<BackupPage>,
): AsyncGenerator<Buffer> {
  const firstLine = stringifyWithEmptyMaps(head).slice(0, -EMPTY_MAPS_SUFFIX.length);
  yield Buffer.from(`${firstLine}\n`);
  const unclosedMaps: PagedMap[] = [...PAGED_MAPS];
  let previousMap: PagedMap | undefined;
  for await (const { map, text } of pages) {
    const finishedMaps = unclosedMaps.splice(0, unclosedMaps.indexOf(map));
    const separator = map === previousMap ? ',' : formatClosingLines(finishedMaps);
    yield Buffer.from(`${separator}${text}\n`);
    previousMap = map;
  }
  yield Buffer.from(formatClosingLines(unclosedMaps));
}

/**
 * Returns JSON that ends with `EMPTY_MAPS_SUFFIX`. At each level, the property that leads to the
 * paged maps is removed and added again, which moves it to the end.
 */
function stringifyWithEmptyMaps({ snapshot, ...headFields }: { snapshot: Json }): string {
  const { applied, ...snapshotFields } = snapshot as unknown as ActorsSnapshot;
  const { state, ...appliedFields } = applied;
  const { actors: _actors, keys: _keys, earlierKeys: _earlierKeys, ...stateFields } = state;
  const emptiedState = { ...stateFields, actors: {}, keys: {}, earlierKeys: {} };
  return JSON.stringify({
    ...headFields,
    snapshot: { ...snapshotFields, applied: { ...appliedFields, state: emptiedState } },
  });
}

function formatClosingLines(maps: readonly PagedMap[]): string {
  return maps.map((map) => `${CLOSING_LINES[map]}\n`).join('');
}

/** Returns an HTTP body that reads the pages only as fast as the client does. */
export function toPagedBody(head: { snapshot: Json }, pages: BackupPages): ReadableStream<Buffer> {
  const chunks = encodePages(head, pages);
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await chunks.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel: async () => void (await pages.return()),
  });
}

/**
 * Reads the output of `encodePages` up to the first page. In `json`, the paged maps are empty.
 * Any other text is returned whole, without pages.
 */
export async function decodePages(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
): Promise<{ json: string; pages?: BackupPages }> {
  const lines = splitLines(chunks);
  let json = (await lines.next()).value || '';
  if (!json.endsWith(FIRST_LINE_END)) {
    for await (const line of lines) json += `\n${line}`;
    return { json };
  }
  const decoded = readPages(lines);
  const pages: BackupPages = {
    next: () => decoded.next(),
    return: () => lines.return().then(() => ({ done: true, value: undefined })),
    [Symbol.asyncIterator]: () => pages,
  };
  return { json: json + EMPTY_MAPS_SUFFIX, pages };
}

async function* readPages(lines: AsyncIterable<string>): AsyncGenerator<BackupPage> {
  const unclosedMaps: PagedMap[] = [...PAGED_MAPS];
  for await (const line of lines) {
    const [map] = unclosedMaps;
    if (!map) throw createIncompleteError();
    if (line === CLOSING_LINES[map]) unclosedMaps.shift();
    else yield { map, text: line.replace(/^,/, '') };
  }
  if (unclosedMaps.length > 0) throw createIncompleteError();
}

const createIncompleteError = () => new UsageError('The backup is incomplete. Create it again.');

/** Unlike `node:readline`, this applies backpressure and doesn't split at U+2028, which JSON doesn't escape. */
async function* splitLines(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
): AsyncGenerator<string, void> {
  const parts: Buffer[] = [];
  const takeLine = () => Buffer.concat(parts.splice(0)).toString();
  for await (const chunk of chunks) {
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      parts.push(chunk.subarray(start, end));
      yield takeLine();
      start = end + 1;
    }
    if (start < chunk.length) parts.push(chunk.subarray(start));
  }
  if (parts.length > 0) yield takeLine();
}
