import { realpathSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { upgradeWebSocket } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import { type WebSocket, WebSocketServer } from 'ws';
import { listen, type ListeningServer } from '../../transport/http/listen.ts';
import { PAGE_HEADERS } from '../../transport/http/static-page.ts';
import { createRecordReceiver, MAX_RECORD_BYTES } from './record-receiver.ts';
import { LiveFeed } from './live-feed.ts';
import { replaySavedRun } from './replay-saved-run.ts';
import { readReport, writeReport } from '../report/write-report.ts';
import { listRuns } from '../results/list-runs.ts';
import { INSPECTION_FILE } from '../results/run-writer.ts';
import { isReplayableFailure, isReportPending, readRunFile } from '../results/saved-run.ts';
import { findComparableRuns, renderRunComparison } from './comparison-page.ts';
import { PageBuilds } from './page-builds.ts';
import { type HeaderLink, type RunPages, addSiteHeader } from './page-header.ts';
import { formatRunTitle } from './run-names.ts';
import { toErrorPage, toRunsPage, toWaitingPage } from './runs-page.ts';
import { toViewerPage } from './viewer-page.ts';

interface ViewerServerOptions {
  /** The directory that contains saved runs. */
  root: string;
  /**
   * The URL of the Stately inspector that viewers can forward records to, or `null` to disable
   * forwarding.
   */
  forwardUrl: string | null;
  /** An example test command to show when there are no runs. */
  example: string;
  player: PlayBackend;
}

/** Provides the interactive player pages at `/play`. */
export interface PlayBackend {
  /**
   * Returns the HTML of a player page.
   *
   * @param run The directory of a saved run whose node, and failure if any, the page should load.
   * @param node A name from `nodes`. Defaults to the first node if `run` is also omitted.
   * @throws Error if the page is unavailable. The message is shown to the user.
   */
  renderPage: (run?: string, node?: string) => Promise<string>;
  /** The names of the nodes that the player can load without a saved run. */
  nodes?: readonly string[];
  /**
   * Runs the node on the server for a page connected over a WebSocket. Omitted if the page runs the
   * node itself.
   */
  handleConnection?: (socket: WebSocket) => void;
}

/**
 * Starts the web server for browsing runs and inspecting nodes.
 *
 * HTTP routes:
 *
 * - `/`: the list of runs, optionally filtered, as in `?state=invalid`
 * - `/<workload>/<name>/`: a run's report
 * - `/compare?run=…&with=…`: the costs of two runs, and where they diverge; `with` defaults to the
 *   most similar run
 * - `/nodes`: the inspector for live nodes, or for a saved run with `?run=<workload>/<name>`
 * - `/play`: the interactive player; `?node=…` selects a node and `?run=…` selects a saved run
 *
 * WebSocket routes:
 *
 * - `/`: receives records from maelstate nodes and from Stately's inspector
 * - `/events`: sends events to Stately receivers, one event per message
 * - `/view`: sends batches (`ViewMessage`) to the inspector page; `?run=…` replays a saved run
 * - `/play`: connects the player page to its back end
 *
 * @throws Error if the server cannot listen on the host and port.
 */
export async function startViewerServer(
  options: ViewerServerOptions,
  port: number,
  host: string,
): Promise<ListeningServer> {
  const sockets = new WebSocketServer({ noServer: true, maxPayload: MAX_RECORD_BYTES });
  const { address, close } = await listen(createViewerApp(options).fetch, { port, host }, sockets);
  return {
    address,
    close: () => {
      for (const socket of sockets.clients) socket.terminate();
      close();
    },
  };
}

function createViewerApp({ root, forwardUrl, example, player }: ViewerServerOptions): Hono {
  const feed = new LiveFeed(forwardUrl);
  const builds = new PageBuilds();
  const app = new Hono();
  app.use(async (context, next) => {
    await next();
    for (const [name, value] of Object.entries(PAGE_HEADERS)) context.header(name, value);
  });
  app.get(
    '/',
    acceptWebSocket(createInspectorHandler(feed)),
    servePage(root, ({ req }) => toRunsPage(listRuns(root), example, req.query('state') ?? null)),
  );
  app.get(
    '/nodes',
    servePage(root, ({ req }) => {
      const run = req.query('run');
      const exists = run === undefined || resolveRunFile(root, run, INSPECTION_FILE);
      return exists ? toViewerPage(example) : undefined;
    }),
  );
  if (player.handleConnection) app.get('/play', acceptWebSocket(player.handleConnection));
  app.get(
    '/play',
    servePage(
      root,
      async (context) => {
        const { run, node } = context.req.query();
        const file = run === undefined ? undefined : resolveRunFile(root, run, 'run.json');
        const exists = run === undefined ? isPlayableNode(player, node) : file !== undefined;
        if (!exists) return undefined;
        const build = () => player.renderPage(file && dirname(file), node);
        const page = await (file && isFromBrowser(context) ? builds.poll(file, build) : build());
        return typeof page === 'string' ? page : toWaitingPage(page);
      },
      player.nodes,
    ),
  );
  app.get(
    '/compare',
    servePage(root, ({ req }) =>
      renderRunComparison(listRuns(root), req.query('run'), req.query('with')),
    ),
  );
  app.get(
    '/events',
    acceptWebSocket((socket) => feed.addReceiver(socket)),
  );
  app.get('/view', (context, next) => {
    const run = context.req.query('run');
    if (run === undefined)
      return acceptWebSocket((socket) => feed.addViewer(socket))(context, next);
    const file = resolveRunFile(root, run, INSPECTION_FILE);
    if (file === undefined) return next();
    const replay = (socket: WebSocket) => {
      replaySavedRun(socket, file, run, forwardUrl).catch((error: Error) =>
        socket.close(1011, toCloseReason(error.message)),
      );
    };
    return acceptWebSocket(replay)(context, next);
  });
  app.get(
    '/:workload/:name/',
    servePage(root, ({ req }) => {
      const run = req.path.slice(1, -1);
      const pending = findPendingReportFolder(root, run);
      if (pending) writeReport(pending);
      const report = resolveRunFile(root, run, 'report.html');
      return report && readReport(report);
    }),
  );
  app.get('/:workload/:name', ({ req, redirect, notFound }) =>
    hasReport(root, req.path.slice(1)) ? redirect(`${req.path}/`) : notFound(),
  );
  app.notFound((context) => {
    const { req, text, html } = context;
    if (!['GET', 'HEAD'].includes(req.method))
      return text('Method not allowed. Use GET or HEAD.\n', 405);
    if (!isFromBrowser(context)) return text('Not found.\n', 404);
    const { pathname, search } = new URL(req.url);
    const message = `There is no page at ${pathname}${search}. If it belongs to a run, that run was deleted, or saved in another store. Choose Runs to list the runs in this store.`;
    return html(addSiteHeader(toErrorPage(message, 'Page not found'), pathname), 404);
  });
  return app;
}

const isFromBrowser = ({ req }: Context) => req.header('accept')?.includes('text/html') === true;

/** Truncates a string to 123 bytes, the maximum length of a WebSocket close reason in RFC 6455. */
function toCloseReason(text: string): string {
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(123)).read);
}

/**
 * Creates middleware that accepts WebSocket upgrades and passes other requests to the next handler.
 */
const acceptWebSocket = (onConnection: (socket: WebSocket) => void) =>
  upgradeWebSocket(() => ({ onOpen: (_, { raw }) => onConnection(raw as WebSocket) }));

/**
 * Creates a handler for inspector connections. A connection that opens while no other is open
 * starts a new run for viewers.
 */
function createInspectorHandler(feed: LiveFeed): (socket: WebSocket) => void {
  const onConnection = createRecordReceiver(feed.add);
  let sources = 0;
  return (socket) => {
    if (sources++ === 0) feed.startNewRun();
    socket.on('close', () => sources--);
    onConnection(socket);
  };
}

/**
 * Creates a handler that serves a page with the site header, or responds with 404 if `render`
 * returns `undefined`.
 */
const servePage =
  (
    root: string,
    render: (context: Context) => string | undefined | Promise<string | undefined>,
    nodes: readonly string[] = [],
  ) =>
  async (context: Context): Promise<Response> => {
    let html: string | undefined;
    try {
      html = await render(context);
    } catch (error) {
      html = toErrorPage((error as Error).message);
    }
    if (html === undefined) return context.notFound();
    const { pathname, search, searchParams } = new URL(context.req.url);
    const run =
      getRunLinks(root, searchParams.get('run') ?? pathname.slice(1, -1)) ?? getPlayerLinks(nodes);
    const address = run ? pathname + search.replace(/&with=.*/, '') : pathname;
    // A new scenario doesn't show the run, so it doesn't get the run's title.
    if (run?.pages.some(([name, url]) => name === NEW_SCENARIO_LINK && url === address))
      return context.html(addSiteHeader(html, pathname));
    return context.html(addSiteHeader(html, address, run));
  };

const isPlayableNode = ({ nodes = [] }: PlayBackend, node: string | undefined) =>
  node === undefined || nodes.includes(node);

/**
 * Returns header links to the nodes that the player can load. The first node is the default, so its
 * link has no query string.
 */
function getPlayerLinks(nodes: readonly string[]): RunPages | undefined {
  if (nodes.length === 0) return undefined;
  const pages = nodes.map(
    (node, index) => [node, index === 0 ? '/play' : `/play?node=${node}`] as const,
  );
  return { title: 'Tutorial nodes', pages };
}

const NEW_SCENARIO_LINK = 'New scenario with this node';

/** Returns header links to the available pages of a run, given as `<workload>/<name>`. */
function getRunLinks(root: string, run: string): RunPages | undefined {
  const file = resolveRunFile(root, run, 'run.json');
  const savedRun = file === undefined ? undefined : readRunFile(dirname(file));
  const pages: HeaderLink[] = [];
  if (hasReport(root, run)) pages.push(['Report', `/${run}/`]);
  if (resolveRunFile(root, run, INSPECTION_FILE)) pages.push(['Nodes', `/nodes?run=${run}`]);
  if (savedRun && isReplayableFailure(savedRun)) {
    pages.push(['Step through it', `/play?run=${run}`, 'player-link']);
  } else if (savedRun?.isSimulated) {
    pages.push([NEW_SCENARIO_LINK, `/play?run=${run}`]);
  }
  if (isComparable(root, run)) pages.push(['Compare', `/compare?run=${run}`]);
  return pages.length === 0 ? undefined : { title: formatRunTitle(run), pages };
}

const hasReport = (root: string, run: string) =>
  (resolveRunFile(root, run, 'report.html') ?? findPendingReportFolder(root, run)) !== undefined;

function findPendingReportFolder(root: string, run: string): string | undefined {
  const folder = resolveRunFile(root, run, '.');
  return folder && isReportPending(folder) ? folder : undefined;
}

function isComparable(root: string, run: string): boolean {
  const runs = listRuns(root);
  const listedRun = runs.find(({ workload, name }) => run === `${workload}/${name}`);
  return listedRun !== undefined && findComparableRuns(listedRun, runs).length > 0;
}

/**
 * Returns the URL path for a run, given as `<workload>/<name>`: the inspector if the run has
 * inspection records, and otherwise the report.
 */
export function getRunPagePath(root: string, run: string): string {
  return resolveRunFile(root, run, INSPECTION_FILE) ? `/nodes?run=${run}` : `/${run}/`;
}

/**
 * Returns the real path of a file in a run, given as `<workload>/<name>`. Returns `undefined` if
 * the file does not exist or resolves outside `root`.
 */
function resolveRunFile(root: string, run: string, name: string): string | undefined {
  if (!/^[\w-]+\/\d{8}T\d{6}\.\d{3}Z(-\d+)?$/.test(run)) return undefined;
  try {
    const file = realpathSync(join(root, run, name));
    return file.startsWith(realpathSync(root) + sep) ? file : undefined;
  } catch {
    return undefined;
  }
}
