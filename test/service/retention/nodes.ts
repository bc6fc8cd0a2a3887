import { execFileSync, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { counter, defineReplicated, lastWriterWins } from 'maelstate/gossip';
import { defineService, request, Type, VersionedMap } from 'maelstate/raft';
import { serve, type ServeOptions } from 'maelstate/service';
import type { Body } from '../../../src/node/wire/message.ts';
import { PATIENT } from './job.ts';
import { NODE_FLAGS } from './measure-process.ts';

const NODE_IDS = ['n0', 'n1', 'n2'];

/** Runs `relay-node.ts` as a process, and acts as its peer n1. Returns a function that sends it a request. */
export async function startRelayNode(directory: string, interpreter: 'xstate' | 'fast') {
  const built = join(directory, 'node.mjs');
  const cli = join(import.meta.dirname, '../../../bin/maelstate');
  execFileSync(cli, ['build', join(import.meta.dirname, 'relay-node.ts'), '-o', built]);
  const { stdin, stdout } = spawn(process.execPath, [...NODE_FLAGS, built], {
    env: { ...process.env, INTERPRETER: interpreter },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const write = (src: string, body: Body) =>
    stdin.write(`${JSON.stringify({ src, dest: 'n0', body })}\n`);
  /** By message ID. */
  const replyHandlers: ((reply: Body) => void)[] = [];
  createInterface(stdout).on('line', (line) => {
    const { dest, body } = JSON.parse(line);
    if (dest === 'n1') write('n1', { type: 'hop_ok', in_reply_to: body.msg_id });
    if (dest === 'c1') replyHandlers[body.in_reply_to]?.(body);
  });
  const ask = async (type: string, fields?: object) => {
    write('c1', { type, msg_id: replyHandlers.length, ...fields });
    const reply = await new Promise<Body>((resolve) => replyHandlers.push(resolve));
    if (reply.type === 'error') throw new Error(`"${type}" failed: ${reply['text']}`);
    return reply;
  };
  await ask('init', { node_id: 'n0', node_ids: NODE_IDS });
  return ask;
}

const requests = {
  add: request({ key: Type.String() }),
  remove: request({ key: Type.String() }),
  read: request(),
};

export const raftSet = defineService({
  name: 'set',
  requests,
  isRead: ({ type }) => type === 'read',
  initial: VersionedMap.of<string, boolean>(),
  apply: {
    add: (state, { key }) => ({ state: state.set(key, true), reply: {} }),
    remove: (state, { key }) => ({ state: state.delete(key), reply: {} }),
    read: (state) => ({ state, reply: {} }),
  },
});

export const gossipCounter = defineReplicated({
  name: 'counter',
  requests,
  isRead: ({ type }) => type === 'read',
  value: counter,
  answer: {
    add: () => ({ change: 1, reply: {} }),
    remove: () => ({ change: -1, reply: {} }),
    read: () => ({ reply: {} }),
  },
});

export const expiringMap = defineReplicated({
  name: 'map',
  requests,
  isRead: ({ type }) => type === 'read',
  value: lastWriterWins<true>({ ttlMs: 1000 }),
  answer: {
    add: (_, { key }) => ({ change: { [key]: true }, reply: {} }),
    remove: (_, { key }) => ({ change: { [key]: undefined }, reply: {} }),
    read: () => ({ reply: {} }),
  },
});

/** Runs three nodes of one of these services in this process. */
export async function startCluster(service: object, options: ServeOptions) {
  const nodes = await Promise.all(
    NODE_IDS.map((id) =>
      serve(service as typeof raftSet, { ...PATIENT, ...options, nodes: NODE_IDS, id }),
    ),
  );
  let stopping: Promise<void> | undefined;
  return {
    async writeAndRead(key: string) {
      const node = nodes[Number(key) % nodes.length] as (typeof nodes)[number];
      await node.add({ key });
      await node.remove({ key });
      await node.read();
    },
    keepOneNodeDown: async () => (stopping ??= nodes.pop()?.close()),
  };
}
