import { expect, test } from '@jest/globals';
import { createHttpTransport } from '../../../src/service/client/transports/http-transport.ts';
import { createActorApp } from '../../../src/actors/http/actor-app.ts';
import { LocalRequests } from '../../../src/service/common/local-requests.ts';
import { listen } from '../../../src/transport/http/listen.ts';

/** Starts a node that responds to every poll with its name and no changes. */
function startNode(node: string, isReady: boolean) {
  const requests = new LocalRequests(node, ({ body }, onReply) =>
    onReply({ type: `${body.type}_ok`, changes: [], node }),
  );
  requests.open();
  const report = () => ({ ready: isReady }) as never;
  const access = { requests, report, metrics: async () => [], backup: () => undefined };
  return listen(createActorApp({ ...access, actors: 'cart' }).fetch, { port: 0 });
}

test.each(['watch', 'latest'])(
  'a client leaves a node that is not ready after an empty %s poll',
  async (type) => {
    const nodes = [await startNode('isolated', false), await startNode('ready', true)];
    const transport = createHttpTransport(nodes.map(({ address }) => address));
    try {
      for (const [index, node] of ['isolated', 'ready', 'ready'].entries())
        expect(await transport.call({ type }, index, 30_000)).toMatchObject({ node });
    } finally {
      for (const node of nodes) node.close();
    }
  },
);
