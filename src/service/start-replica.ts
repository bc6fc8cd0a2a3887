import { setTimeout as delay } from 'node:timers/promises';
import type { NodeDefinition } from '../node/api/define-node.ts';
import type { Log } from '../node/api/log.ts';
import { RpcError } from '../node/api/rpc-error.ts';
import type { ConfiguredNode } from '../node/runtime/options/command-line.ts';
import { loadNodeExtensions } from '../node/runtime/options/run-command-line.ts';
import { getNodeDirectory } from '../node/storage/files.ts';
import { waitUntilUnlocked } from '../node/storage/lock.ts';
import type { Body, Message } from '../node/wire/message.ts';
import { UsageError } from '../node/wire/usage-error.ts';
import { NatsTransport } from '../transport/nats/nats-transport.ts';
import { NodeLock } from '../transport/nats/node-lock.ts';
import {
  TEST_MODE_VARIABLE,
  withSimulatedPartitions,
} from '../transport/nats/simulated-partitions.ts';
import { subscribeNode } from '../transport/nats/subscribe-node.ts';
import { type Backup, hasStarted } from './backup/backup.ts';
import { releaseRestoredData } from './gossip/after-restore.ts';
import { SUPERVISED_CONNECTION } from './gossip/connection-rules.ts';
import { GossipReplica, isGossipDefinition } from './gossip/gossip-replica.ts';
import { generateNodeId } from './gossip/open-membership.ts';
import { isReady } from './http/health-endpoints.ts';
import { checkInitialMembers, waitForReports } from './nats/check-bootstrap.ts';
import { logClusterEvents } from './nats/log-cluster-events.ts';
import { type NodeReport, serveNodeReports } from './nats/node-report.ts';
import { serveBackups } from './nats/remote-backup.ts';
import {
  createStoppedError,
  type RunningService,
  runLifecycle,
} from './lifecycle/run-lifecycle.ts';
import { type InProcessNode, createInProcessNode } from './replica/in-process-node.ts';
import type { ResolvedStartOptions } from './lifecycle/start-options.ts';

/** Delay between attempts to connect to NATS. */
const RETRY_MS = 500;

const RECOVERY_POLL_MS = 10;

/**
 * Starts a node that runs its own machine, such as Raft, alone or in a cluster on NATS.
 *
 * @param program The program created from `definition`.
 * @throws Error if the HTTP server can't listen on the port.
 */
export async function startReplica(
  definition: NodeDefinition,
  program: ConfiguredNode,
  options: ResolvedStartOptions & { log: Log },
): Promise<RunningService> {
  const { status, gossipStatus, backup, metrics, actors } = definition;
  const { id: directoryName, nodes, nats, cluster, jetstream = true, related, log } = options;
  const isOpen = nodes === 'auto';
  // The ID of an open node isn't stored, because a data directory can be a copy.
  const nodeId = isOpen ? generateNodeId() : directoryName;
  const { dataDir } = program;
  const { createStore, ...extras } = await loadNodeExtensions(
    program,
    nats && cluster,
    directoryName,
  );
  const specs = Object.entries(program.protocol.specs);
  /** Types of one-way messages, which get no reply even if they have a `msg_id`. */
  const oneWayTypes = new Set(specs.filter(([, spec]) => !('reply' in spec)).map(([type]) => type));
  const gossip = isGossipDefinition(definition)
    ? new GossipReplica(definition, (event) => node?.notify(event))
    : undefined;
  let nodeIds = isOpen ? [nodeId] : nodes;
  let node: InProcessNode | undefined;
  let wire: NatsTransport | undefined;
  let nodeLock: NodeLock | undefined;
  let isAnnounced = false;

  async function checkDisk(): Promise<boolean> {
    if (dataDir) await waitUntilUnlocked(getNodeDirectory(dataDir, directoryName));
    return isOpen || !(dataDir && hasStarted(dataDir, directoryName));
  }

  async function claimId(signal: AbortSignal, isNew: boolean, reports?: NodeReport[]) {
    if (wire && isNew && !isOpen) {
      reports ??= await waitForReports(wire, nodeId, nodes, log, signal);
      nodeIds = checkInitialMembers(wire, program.name, nodeId, nodes, reports);
    }
    // Other processes expect the lock holder to be subscribed, so this must be the last `await`.
    await nodeLock?.acquire(signal);
  }

  return runLifecycle(program, { ...options, id: nodeId, actors }, (context) => {
    const { send, hasStopped, isShuttingDown, report, requestMetrics, processMetrics } = context;
    const deliver = (message: unknown, onReply?: (reply: Body) => void) => {
      if (!node) throw new RpcError('temporarily-unavailable', 'This node is still starting');
      if (hasStopped()) throw createStoppedError();
      const { body } = (message ?? {}) as Partial<Message>;
      if (body?.msg_id !== undefined && !oneWayTypes.has(body.type)) {
        const { type } = body; // Capture only the type, so that the body can be garbage collected.
        const { src: dest } = message as Message;
        node.expectReply(message as Message, (reply, since) => {
          requestMetrics.recordResponse(type, reply, since);
          const copied = gossip?.copies?.send();
          if (!copied) onReply?.(reply);
          else if (onReply) void copied.then(() => onReply(reply));
          else void copied.then(() => node!.send({ src: nodeId, dest, body: reply }));
          return onReply !== undefined || copied !== undefined;
        });
      }
      node.receive(message);
    };
    const isRecovering = () => {
      const snapshot = node?.snapshot();
      return snapshot && definition.isRecovering?.(snapshot as never);
    };
    const createBackup = async (): Promise<Backup | undefined> => {
      // The wait is short, because a new leader either commits its first entry or steps down.
      while (isRecovering()) {
        if (hasStopped()) return undefined;
        await delay(RECOVERY_POLL_MS);
      }
      const snapshot = node?.snapshot();
      if (!backup || !snapshot || report().service?.leader !== nodeId) return undefined;
      return {
        kind: program.name,
        ...(related && { related }),
        snapshot: backup(snapshot as never),
      };
    };
    return {
      deliver,
      gossip,
      backup: createBackup,
      getStatus() {
        const snapshot = node?.snapshot();
        const service = status && snapshot && status(snapshot as never);
        const ownGossip = gossipStatus && snapshot && gossipStatus(snapshot as never);
        const unstoredEntries = gossip?.stream?.missingCount;
        return {
          lostMessages: wire?.lost ?? 0,
          ...(service && { service }),
          ...(ownGossip && {
            gossip: {
              ...ownGossip,
              ...(gossip?.isBehind && { isBehind: true }),
              ...(unstoredEntries !== undefined && { unstoredEntries }),
            },
          }),
        };
      },
      async getMetrics() {
        const snapshot = node?.snapshot();
        return (snapshot && (await metrics?.(snapshot as never))) ?? [];
      },
      async connect(signal) {
        if (nats === undefined) return;
        const connected = await connectWithRetry(
          () => NatsTransport.connect(nats, cluster, nodeId, log, gossip && SUPERVISED_CONNECTION),
          log,
          signal,
        );
        ({ wire } = connected);
        const fail = (failure: string) => send({ type: 'node.stopped', failure });
        nodeLock = isOpen ? undefined : new NodeLock(wire, nodeId, log);
        if (nodeLock) nodeLock.onReplaced = fail;
        if (gossip) {
          const input = {
            ...connected,
            id: nodeId,
            hasDisk: createStore !== undefined,
            canHavePeers: isOpen || nodes.length > 1,
            hasServed: () => isAnnounced,
            checkDisk,
            claimId,
            notifyLifecycle: send,
            log,
          };
          return gossip.connect(input, { kind: program.name, isOpen, jetstream });
        }
        wire.onDisconnect = () => send({ type: 'connection.lost' });
        wire.onReconnect = () => send({ type: 'connection.back' });
        wire.onFatalError = fail;
      },
      async lock(signal) {
        if (gossip && wire) return void (await gossip.waitUntilClaimed(signal));
        await claimId(signal, !node && (await checkDisk()));
      },
      start() {
        wire?.open();
        if (node) return;
        gossip?.onNodeLoading();
        node = createInProcessNode(program, {
          ...extras,
          ...(createStore && {
            createStore: (storeLog) => processMetrics.instrumentStore(createStore(storeLog)),
          }),
          nodeId,
          nodeIds: gossip?.openMembers ?? nodeIds,
          hasOpenMembership: isOpen,
          yieldsBetweenSyncs: gossip !== undefined,
          onRestored: gossip && releaseRestoredData,
          log,
          isShuttingDown,
          send(message, msgId) {
            wire?.send(message, msgId);
            gossip?.copies?.flush();
          },
          async onStart() {
            if (node && !isShuttingDown()) gossip?.onNodeStarted(node);
            if (wire) await wire.waitForSubscriptions(); // A rejected subscription fails the start.
            send({ type: 'node.started' });
          },
          onEnd: (failure) => send({ type: 'node.stopped', ...(failure && { failure }) }),
        });
        if (!wire) return;
        serveNodeReports(wire, report);
        receiveMessages(wire, nodeId, (message) => hasStopped() || deliver(message));
        serveBackups(wire, nodeId, createBackup, log);
      },
      announce(address) {
        isAnnounced = true;
        // The stream warns by itself if there is no JetStream.
        if (program.stores && !createStore && !gossip?.stream) {
          const advice = Object.hasOwn(options, 'postgres')
            ? 'The postgres option is undefined. If it comes from an environment variable, set that variable.'
            : 'To persist it, set --data-dir (or dataDir in serve()).';
          const risk = wire ? 'if all processes stop' : 'when the process exits';
          log(`Data is stored in memory only and will be lost ${risk}. ${advice}`, 'warning');
        }
        const formatReadyMessage = (ownReport: NodeReport) => {
          if (address === undefined && !isReady(ownReport)) return undefined;
          const { members = gossip?.openMembers ?? nodeIds } = ownReport.service ?? {};
          const name = members.length > 1 ? `${nodeId} of ${members.join(', ')}` : nodeId;
          const readiness = address === undefined ? 'is ready' : `is listening on ${address}`;
          return `${actors ?? program.name}: ${name} ${readiness}`;
        };
        const getReport = () => (hasStopped() ? undefined : report());
        void logClusterEvents(wire, getReport, log, formatReadyMessage);
      },
      async handOver() {
        const { members = [] } = report().service ?? {};
        if (members.length > 1) await node?.handOver();
      },
      release: async () => node?.release(),
      async stop() {
        await node?.stop();
        gossip?.onNodeStopped();
        await wire?.close();
      },
    };
  });
}

/** Subscribes a node to its messages. Under the test harness, partitions can block direct messages. */
function receiveMessages(
  wire: NatsTransport,
  nodeId: string,
  onMessage: (message: unknown) => void,
): void {
  const onDirectMessage = process.env[TEST_MODE_VARIABLE]
    ? withSimulatedPartitions(wire, nodeId, onMessage)
    : onMessage;
  subscribeNode(wire, nodeId, { onDirectMessage, onClusterRequest: onMessage });
}

/**
 * Connects to NATS, retrying while the server is unavailable. After a power failure, nodes may
 * start before the server does.
 */
async function connectWithRetry(
  connect: () => Promise<NatsTransport>,
  log: Log,
  signal: AbortSignal,
): Promise<{ wire: NatsTransport; hadOutage: boolean }> {
  for (let reason = ''; ;) {
    try {
      return { wire: await connect(), hadOutage: reason !== '' };
    } catch (error) {
      if (!(error instanceof UsageError && error.isRetryable)) throw error;
      if (error.message !== reason) log(`Waiting for the NATS server: ${error.message}`);
      reason = error.message;
      await delay(RETRY_MS, undefined, { signal });
    }
  }
}
