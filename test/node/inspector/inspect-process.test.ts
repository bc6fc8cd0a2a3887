import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, describe, expect, it } from '@jest/globals';
import { createWebSocketReceiver, type StatelyInspectionEvent } from '@statelyai/inspect';
import { waitUntil } from '../../support/wait-until.ts';
import { createSinks } from '../../support/pages/inspection-sink.ts';
import { NodeProcess } from '../../support/processes/node-process.ts';

const startSink = createSinks();
const nodes: NodeProcess[] = [];
afterEach(() => {
  for (const node of nodes.splice(0)) node.kill();
});

function launch(args: string[], env?: Record<string, string>): NodeProcess {
  const node = new NodeProcess(args, env);
  nodes.push(node);
  return node;
}

/** Closes the node's stdin and returns the time until it exits, in milliseconds. */
async function closeAndWait(node: NodeProcess): Promise<number> {
  const start = performance.now();
  node.child.stdin.end();
  expect(await node.exit()).toEqual({ code: 0, signal: null });
  return performance.now() - start;
}

/** Returns a port that no server is listening on. */
async function findUnusedPort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  return port;
}

describe('bin/broadcast --inspect', () => {
  it('streams inspection events until the node stops', async () => {
    const sink = await startSink();
    const node = launch([], { BROADCAST_INSPECT: sink.url });
    await node.init();
    await node.ask({ type: 'broadcast', message: 5 });
    await waitUntil(
      () => JSON.stringify(sink.records).includes('"known":1'),
      'the node has stored a value',
    );
    expect(await closeAndWait(node)).toBeLessThan(1000);
    await waitUntil(
      () => JSON.stringify(sink.records.at(-1)).includes('"stopped"'),
      'the node has stopped',
    );
    expect(node.stderr).toBe('');
  });

  it('loads the WebSocket client only when --inspect is set', async () => {
    const script = 'process.once("exit", () => console.error(process.moduleLoadList.join()))';
    const webSocketDependency = 'NativeModule https';
    const hook = join(mkdtempSync(join(tmpdir(), 'inspect-')), 'hook.cjs');
    writeFileSync(hook, script);
    const getLoadedModules = async (args: string[]) => {
      const node = launch(args, { NODE_OPTIONS: `--require ${hook}` });
      await node.init();
      await closeAndWait(node);
      return node.stderr;
    };
    const sink = await startSink();
    expect(await getLoadedModules([`--inspect=${sink.url}`])).toContain(webSocketDependency);
    const modulesWithoutInspect = await getLoadedModules([]);
    expect(modulesWithoutInspect).toContain('NativeModule stream');
    expect(modulesWithoutInspect).not.toContain(webSocketDependency);
    rmSync(dirname(hook), { recursive: true });
  });

  it('runs and exits normally when no viewer is listening', async () => {
    const node = launch([`--inspect=ws://127.0.0.1:${await findUnusedPort()}`]);
    await node.init();
    await node.ask({ type: 'broadcast', message: 1 });
    expect((await node.ask({ type: 'read' })).messages).toEqual([1]);
    expect(await closeAndWait(node)).toBeLessThan(1000);
    expect(node.stderr).toBe('');
  });

  it('runs and exits normally when the viewer is killed', async () => {
    const sink = await startSink();
    const node = launch([`--inspect=${sink.url}`]);
    await node.init();
    await waitUntil(() => sink.records.length > 0, 'a record has arrived');
    sink.kill();
    for (let message = 0; message < 50; message++) await node.ask({ type: 'broadcast', message });
    expect((await node.ask({ type: 'read' })).messages).toHaveLength(50);
    expect(await closeAndWait(node)).toBeLessThan(1000);
    expect(node.stderr).toBe('');
  });

  it("sends events that Stately's WebSocket receiver accepts", async () => {
    const relay = await startSink(); // Stately's receiver and the node are both WebSocket clients
    const received: StatelyInspectionEvent[] = [];
    createWebSocketReceiver({ server: relay.url }).subscribe((event) => received.push(event));
    await waitUntil(() => relay.connections.length === 1, 'the receiver has connected');

    const node = launch([`--inspect=${relay.url}`]);
    await node.init();
    await node.ask({ type: 'broadcast', message: 5 });
    await waitUntil(
      () => JSON.stringify(received).includes('"message":5'),
      'the broadcast event has arrived',
    );
    const [root] = received;
    if (root?.type !== '@xstate.actor')
      throw new Error('The first event is not an @xstate.actor event');
    expect(root).toMatchObject({ sessionId: 'n0/x:0', rootId: 'n0/x:0', name: 'broadcast' });
    expect(JSON.parse(root.definition as string)).toMatchObject({ id: 'broadcast' });
    for (const { _version, createdAt, rootId } of received) {
      expect([typeof _version, rootId]).toEqual(['string', 'n0/x:0']);
      expect(Number(createdAt)).toBeGreaterThan(1e12);
    }
    expect(new Set(received.map(({ type }) => type))).toEqual(
      new Set(['@xstate.actor', '@xstate.event', '@xstate.snapshot']),
    );
    await closeAndWait(node);
  });
});
