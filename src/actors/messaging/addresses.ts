import { UsageError } from '../../node/wire/usage-error.ts';

/** The location of another machine's service, as client options. */
export type ServiceAddress = { address: string } | { nats: string; cluster: string };

const EXAMPLE = 'warehouse=http://127.0.0.1:4281,shipment=nats://HOST:4222/CLUSTER';

/**
 * Parses the `remotes` option into addresses by machine ID.
 *
 * Each entry is `MACHINE=URL`. Like `--nats`, a NATS entry can list several servers:
 * `shipment=tls://a:4222,tls://b:4222/CLUSTER`.
 *
 * @throws UsageError when an entry is invalid. The message never quotes the entry, which may contain a token.
 */
export function parseAddresses(text: string): Map<string, ServiceAddress> {
  const entries: string[][] = [];
  // A token that was read from a file ends in a line break.
  const list = text.replaceAll(/[\r\n]+@/g, '@');
  for (const item of list.split(',').map((entry) => entry.trim())) {
    if (item === '') continue;
    const previous = entries.at(-1);
    if (previous && !item.includes('=')) previous.push(item);
    else entries.push([item]);
  }
  return new Map(
    entries.map(([first = '', ...more], index) => {
      const fail = (reason: string): never => {
        throw new UsageError(
          `Invalid entry ${index + 1} in the "remotes" option: ${reason}. Example: ${EXAMPLE}`,
        );
      };
      const [, machine, url] = /^([^=]+)=(\S+)$/.exec(first) ?? [];
      if (machine === undefined || url === undefined) return fail('expected MACHINE=URL');
      if (isNatsUrl(url)) return [machine, parseNatsAddress([url, ...more], fail)];
      if (!/^https?:/i.test(url))
        fail('the URL must start with http://, https://, nats://, or tls://');
      if (more.length > 0) fail('only a NATS entry can list several servers');
      const { pathname, search, hash } = parseUrl(url, fail);
      // These parts appear in error messages, and a token with an unencoded "/" spills into them.
      if (search !== '' || hash !== '' || /@[^/]*:|[^/]@/.test(pathname)) {
        fail('the URL cannot have a query or a fragment, and a token must be percent-encoded');
      }
      return [machine, { address: url }];
    }),
  );
}

const isNatsUrl = (url: string) => /^(nats|tls):/i.test(url);

function parseUrl(url: string, fail: (reason: string) => never): URL {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  return parsed?.hostname ? parsed : fail('the URL is not valid');
}

function parseNatsAddress(servers: string[], fail: (reason: string) => never): ServiceAddress {
  if (servers.some((server) => server.includes('@'))) {
    fail('set NATS_USER and NATS_PASSWORD, or NATS_TOKEN, instead of credentials in a NATS URL');
  }
  const urls = servers.map((server) => {
    if (isNatsUrl(server)) return parseUrl(server, fail);
    if (/^[^/]+:\d+(\/|$)/.test(server)) return parseUrl(`nats://${server}`, fail);
    return fail('each NATS server must be nats://HOST:PORT, tls://HOST:PORT, or HOST:PORT');
  });
  const clusters = new Set(urls.map(({ pathname }) => pathname.slice(1)).filter(Boolean));
  if (clusters.size > 1) fail('the servers name different clusters');
  const [cluster = 'default'] = clusters;
  return { nats: urls.map(({ protocol, host }) => `${protocol}//${host}`).join(), cluster };
}
