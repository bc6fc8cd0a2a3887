import { setTimeout as delay } from 'node:timers/promises';
import type { Backup } from './backup/backup.ts';
import type { LifecycleEvent } from './lifecycle/lifecycle.ts';
import { checkInitialMembers, waitForReports } from './nats/check-bootstrap.ts';
import { serveBackups } from './nats/remote-backup.ts';
import {
  type RunningService,
  runLifecycle,
  type ServiceBackend,
} from './lifecycle/run-lifecycle.ts';
import { ReplicaBackend, type ReplicaSetup } from './lifecycle/replica-backend.ts';

const RECOVERY_POLL_MS = 10;

/**
 * Starts a Raft node, or a node that has a protocol of its own.
 *
 * @throws Error if the HTTP server can't listen on the port.
 */
export function startRaft(setup: ReplicaSetup): Promise<RunningService> {
  const options = { ...setup.options, actors: setup.definition.actors };
  return runLifecycle(setup.program, options, (context) => new RaftBackend(setup, context));
}

class RaftBackend extends ReplicaBackend implements ServiceBackend {
  async connect(signal: AbortSignal): Promise<void> {
    await this.connectToNats(signal);
  }

  watchConnection(send: (event: LifecycleEvent) => void): void {
    if (!this.wire) return;
    this.wire.onDisconnect = () => send({ type: 'connection.lost' });
    this.wire.onReconnect = () => send({ type: 'connection.back' });
    this.wire.onFatalError = (failure) => send({ type: 'node.stopped', failure });
  }

  async findPeers(signal: AbortSignal): Promise<void> {
    const { wire, nodeIds, context } = this;
    const { program, options } = this.setup;
    if (!(await this.checkDisk()) || !wire) return;
    const reports = await waitForReports(wire, context.id, nodeIds, options.log, signal);
    signal.throwIfAborted();
    this.nodeIds = checkInitialMembers(wire, program.name, context.id, nodeIds, reports);
  }

  override start(): void {
    super.start();
    const { log } = this.setup.options;
    if (this.wire) serveBackups(this.wire, this.context.id, () => this.backup(), log);
  }

  async reclaimId(signal: AbortSignal): Promise<void> {
    if (this.node) await this.claimId(signal); // Otherwise, the first claim starts over.
    signal.throwIfAborted();
    this.wire!.open();
  }

  getStatus() {
    const snapshot = this.node?.snapshot();
    const service = snapshot && this.setup.definition.status?.(snapshot as never);
    return { lostMessages: this.wire?.lost ?? 0, ...(service && { service }) };
  }

  async backup(): Promise<Backup | undefined> {
    const { definition, program, options } = this.setup;
    const { backup } = definition;
    const { related } = options;
    let snapshot;
    // The wait is short, because a new leader either commits its first entry or steps down.
    while ((snapshot = this.node?.snapshot()) && definition.isRecovering?.(snapshot as never)) {
      if (this.context.hasStopped()) return undefined;
      await delay(RECOVERY_POLL_MS);
    }
    if (!backup || this.getStatus().service?.leader !== this.context.id) return undefined;
    return { kind: program.name, ...(related && { related }), snapshot: backup(snapshot as never) };
  }

  async handOver(): Promise<void> {
    const { members = [] } = this.getStatus().service ?? {};
    if (members.length > 1) await this.node?.handOver();
  }
}
