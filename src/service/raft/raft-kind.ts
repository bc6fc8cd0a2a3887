import { setTimeout as delay } from 'node:timers/promises';
import type { ServiceNode } from '../../replication/raft/define-service.ts';
import { type Backup, hasStarted } from '../backup/backup.ts';
import { createTypedClient } from '../client/create-client.ts';
import type { ActorsDefinition, BareDefinition } from '../common/service-definition.ts';
import { createServiceApp } from '../http/service-app.ts';
import type { LifecycleEvent } from '../lifecycle/lifecycle.ts';
import { prepareReplica, UNNAMED_ON_NATS } from '../lifecycle/prepare-replica.ts';
import { ReplicaBackend } from '../lifecycle/replica-backend.ts';
import { runLifecycle, type ServiceBackend } from '../lifecycle/run-lifecycle.ts';
import type { ServiceKind, ServiceSetup } from '../lifecycle/service-kind.ts';
import { checkInitialMembers, waitForReports } from '../nats/check-bootstrap.ts';
import { serveBackups } from '../nats/remote-backup.ts';
import { createLocalClient } from './local-client.ts';

const RECOVERY_POLL_MS = 10;

type Definition = ServiceNode | ActorsDefinition | BareDefinition;

const asRaft = (definition: Definition) =>
  definition.kind === 'raft' || definition.kind === 'actors' ? definition : undefined;

export const raftKind = {
  validate({ definition, options: { nats, nodes }, formatOption }: ServiceSetup<Definition>) {
    if (nodes === 'auto')
      return `${formatOption('nodes')} auto requires a gossip service. For other services, list the IDs of all nodes.`;
    return nats !== undefined && asRaft(definition)?.isUnnamed ? UNNAMED_ON_NATS : undefined;
  },
  async start(given: ServiceSetup<Definition>) {
    const setup = await prepareReplica(given, asRaft(given.definition)?.restore);
    return runLifecycle(setup, setup.options.id, (context) => new RaftBackend(setup, context));
  },
  createApp: createServiceApp,
  createClient: (definition, service, options) =>
    createLocalClient(service, options, (ask) => ({
      methods: createTypedClient(definition, { ask, close: options.close }),
    })),
} satisfies ServiceKind<ServiceNode>;

class RaftBackend extends ReplicaBackend<Definition> implements ServiceBackend {
  readonly #raft = asRaft(this.setup.definition);

  async connect(signal: AbortSignal): Promise<void> {
    await this.connectToNats(signal);
  }

  watchConnection(send: (event: LifecycleEvent) => void): void {
    if (!this.wire) return;
    this.wire.session.onDisconnect = () => send({ type: 'connection.lost' });
    this.wire.session.onReconnect = () => send({ type: 'connection.back' });
    this.wire.session.onFatalError = (failure) => send({ type: 'node.stopped', failure });
  }

  async findPeers(signal: AbortSignal): Promise<void> {
    const { wire, nodeIds, context } = this;
    const { program, options } = this.setup;
    await this.waitForDataDirectory();
    if (!wire || (program.dataDir && hasStarted(program.dataDir, options.id))) return;
    const reports = await waitForReports(wire, context.id, nodeIds, options.log, signal);
    signal.throwIfAborted();
    this.nodeIds = checkInitialMembers(wire, program.name, context.id, nodeIds, reports);
  }

  override start(): void {
    super.start();
    this.joinQueueGroup();
    const { log } = this.setup.options;
    if (this.wire) serveBackups(this.wire, this.context.id, () => this.backup(), log);
  }

  async reclaimId(signal: AbortSignal): Promise<void> {
    if (this.node) await this.claimId(signal); // Otherwise, the first claim starts over.
    signal.throwIfAborted();
    this.wire!.session.open();
  }

  getStatus() {
    const snapshot = this.node?.snapshot();
    const service = snapshot && this.#raft?.status(snapshot);
    return { lostMessages: this.wire?.lost ?? 0, ...(service && { service }) };
  }

  async getMetrics() {
    const snapshot = this.node?.snapshot();
    return (snapshot && (await this.#raft?.metrics(snapshot))) ?? [];
  }

  async backup(): Promise<Backup | undefined> {
    const { program, options } = this.setup;
    const backup = this.#raft?.backup;
    const { related } = options;
    let snapshot;
    // The wait is short, because a new leader either commits its first entry or steps down.
    while ((snapshot = this.node?.snapshot()) && this.#raft?.isRecovering(snapshot)) {
      if (this.context.hasStopped()) return undefined;
      await delay(RECOVERY_POLL_MS);
    }
    if (!backup || this.getStatus().service?.leader !== this.context.id) return undefined;
    return { kind: program.name, ...(related && { related }), snapshot: backup(snapshot!) };
  }

  async handOver(): Promise<void> {
    const { members = [] } = this.getStatus().service ?? {};
    if (members.length > 1) await this.node?.handOver();
  }
}
