import { createHash } from 'node:crypto';
import type { Hono } from 'hono';
import type { PageChart } from '../../diagram/page-chart.ts';
import { escapeHtml, PAGE_HEADERS, renderStaticPage } from '../../transport/http/static-page.ts';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import type { MachineDescription } from '../queries/describe-machine.ts';
import type { SendNodeRequest } from '../../service/http/responses.ts';
import type { ConsoleData } from './console-data.ts';

/** Attribution required by the licenses of the bundled dependencies. */
const NOTICE =
  'Contains Preact, © Jason Miller, under the MIT license: https://opensource.org/license/mit';

/**
 * Serves the web console at `GET /`. The console uses the same HTTP API as other clients.
 *
 * @param links Console paths of the other machines in the same application, by machine name.
 * @param isShared Whether the API uses the same URL. If so, only requests that accept HTML get the
 *   console.
 */
export function addConsole(
  app: Hono,
  name: string,
  links: Record<string, string>,
  sendRequest: SendNodeRequest,
  isShared: boolean,
): void {
  /** The cached page. It is rebuilt when the machine changes, for example after an upgrade. */
  let cached = { machine: '', page: '', etag: '' };
  app.get('/', async (context, next) => {
    const acceptsHtml = context.req.header('accept')?.includes('text/html') ?? false;
    if (isShared && !acceptsHtml) return next();
    const description = unwrapReply(
      await sendRequest(context, { type: 'chart' }),
    ) as unknown as MachineDescription;
    const machine = JSON.stringify(description);
    if (machine !== cached.machine) {
      // Import the script instead of reading the file, so that bundlers such as Next.js include it.
      const { default: script } = await import('../../../dist/console.js');
      const data = { name, ...description, links, layout: await layOut(description) };
      const page = toConsolePage(data, script);
      cached = { machine, page, etag: createHash('sha256').update(page).digest('hex') };
    }
    const { page, etag } = cached;
    const headers = {
      'content-type': 'text/html; charset=utf-8',
      vary: 'accept',
      etag: `"${etag}"`,
    };
    return new Response(page, { headers: { ...PAGE_HEADERS, ...headers } });
  });
}

/**
 * Lays out the statechart. Returns `undefined` if the layout engine is unavailable, in which case
 * the console lists the states instead.
 */
async function layOut({ chart }: MachineDescription): Promise<PageChart | undefined> {
  try {
    const { layOutForPages } = await import('../../diagram/page-chart.ts');
    return await layOutForPages(chart);
  } catch {
    return undefined;
  }
}

function toConsolePage(data: ConsoleData, script: string): string {
  const json = JSON.stringify(data).replaceAll('<', String.raw`\u003c`);
  return renderStaticPage({
    title: data.name,
    notice: NOTICE,
    body: [
      `<div id="console">Enable JavaScript to use the ${escapeHtml(data.name)} console.</div>`,
      `<script type="application/json" id="console-data">${json}</script>`,
    ].join('\n'),
    script,
    allowsConnect: true,
  });
}
