import type { MessageEvent } from '../../node/api/events.ts';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import { isRpcError } from '../../node/api/rpc-error.ts';
import type { Sidecar, SidecarNode } from '../../node/api/sidecar.ts';
import type { Body } from '../../node/wire/message.ts';
import { createEncodingErrorBody } from '../../service/common/encoding-error.ts';
import type { ActorStore } from '../backend/actor-reader.ts';
import { type ActorRequestHandler, RETRY_DELAY_MS } from '../backend/actor-request-handler.ts';
import { actorProtocol } from '../requests/actor-requests.ts';
import type { ActorStorage } from '../backend/actor-storage.ts';
import type { GracefulExits } from '../host/environment/host-environment.ts';
import type { ActorHistoryStore } from '../history/history-store.ts';
import { eraseQuarantinedLogs, QUARANTINED_LOG_RETENTION_MS } from './erase-logs.ts';
import { type BatchWriter, createGroupCommit } from './group-commit.ts';
import type {
  DeliveryUpdates,
  ReplicatedActorsState,
  PersistedChange,
} from '../state/stored-state.ts';
import { listVersionsToRegister } from '../migration/versions/marker-version.ts';
import { isCurrentMachineVersion } from '../migration/versions/versions.ts';
import { listValues } from '../queries/count-actors.ts';
import { listAfter } from '../queries/list-actors.ts';
import { SINCE_VERSION } from '../store/store-versions.ts';
import type { PersistedActor } from '../state/persisted-actor.ts';
import { diffText } from './text-diff.ts';
import type { AppliedEvent } from '../../replication/raft/service.ts';
import { sleep } from '../../service/common/sleep.ts';

/**
 * Request types of the actor store. They are internal: only the local node sends them, never a
 * client.
 */
export const STORE_REQUEST_TYPES = ['claim', 'keep', 'run', 'look', 'forget'] as const;

interface AppliedStoreEntry extends Omit<AppliedEvent, 'command'> {
  /** Absent if the state was installed from a Raft snapshot. */
  command?: {
    type: string;
    changes?: PersistedChange[];
    gracefulExits?: string[];
  } & DeliveryUpdates;
  before: ReplicatedActorsState;
  state: ReplicatedActorsState;
}

/**
 * Stores actors in the Raft log. It runs as a sidecar of the node that replicates the actor store.
 *
 * The Raft leader becomes the owner by committing a `claim` command, which returns a new fencing
 * token. It runs the actors until another node claims them. The store rejects writes with an older
 * token, so a deposed owner can't commit anything.
 */
export class RaftBackend implements Sidecar, ActorStore {
  /** The replicated state, as of the last log entry that this node applied. */
  state: ReplicatedActorsState | undefined;
  /**
   * The list is only in the log, because a new member of the state would prevent a rollback. The next
   * owner has applied the entry, unless a snapshot replaced it. The exit then counts as one crash.
   */
  readonly gracefulExits: GracefulExits = {
    list: () => this.#gracefulExits,
    store: (gracefulExits) =>
      this.commit('keep', { token: this.#handler.session?.token, changes: [], gracefulExits }),
  };
  readonly getMaxLagMs: ActorStore['getMaxLagMs'];
  readonly #node: SidecarNode;
  readonly #machineVersion: ActorStorage['machineVersion'];
  readonly #keyRetentionMs: number;
  readonly #history: ActorHistoryStore | undefined;
  readonly #handler: ActorRequestHandler;
  #applied: AppliedStoreEntry | undefined;
  #gracefulExits: readonly string[] = [];
  #isClaiming = false;
  #hasStopped = false;

  constructor(node: SidecarNode, storage: ActorStorage, history: ActorHistoryStore | undefined) {
    const { log, folder, now, isNode, isShuttingDown, ask } = node;
    if (node.isRealTime) this.getMaxLagMs = () => 1; // Cluster time is rounded down.
    this.#node = node;
    this.#machineVersion = storage.machineVersion;
    this.#keyRetentionMs = storage.keyRetentionMs;
    this.#history = history;
    this.#handler = storage.createHandler({
      log,
      directory: folder,
      now,
      isShuttingDown,
      isPeer: isNode,
      forward: ask,
    });
    this.#handler.setStore(this);
  }

  get isFull(): boolean {
    return this.#applied?.isFull ?? false;
  }

  get version(): number {
    return this.#applied?.version ?? 0;
  }

  now(): number {
    return this.#applied ? this.#applied.clock() : this.#node.now();
  }

  async latest(): Promise<ReplicatedActorsState> {
    const { state } = await this.commit('look');
    return (this.state ??= state); // `this.state` is unset if no entry was applied since startup.
  }

  async commit(type: (typeof STORE_REQUEST_TYPES)[number], fields?: object): Promise<any> {
    return unwrapReply(await this.#node.requestMachine({ type, ...fields }));
  }

  list(after: string | undefined) {
    return listAfter((this.state as ReplicatedActorsState).actors, after);
  }

  async count() {
    return listValues((this.state as ReplicatedActorsState).actors);
  }

  async readHistory(id: string) {
    return (await this.#history?.of(id)) ?? [];
  }

  receive({ type, src, body }: MessageEvent): boolean {
    if (!Object.hasOwn(actorProtocol.specs, type)) return false;
    const respond = (response: Body) => {
      response.in_reply_to = body.msg_id as number;
      this.#node.say({ type: 'send', dest: src, body: response });
    };
    void this.#handler.handle(src, body).then((response) => {
      try {
        respond(response);
      } catch (error) {
        respond(createEncodingErrorBody(error));
      }
    });
    return true;
  }

  /** Processes an applied log entry, and acquires or releases ownership as needed. */
  hear(event: { type: 'applied' }): void {
    const applied = event as unknown as AppliedStoreEntry;
    const { command, before, state, now } = applied;
    const { node, token } = state;
    const handler = this.#handler;
    this.#applied = applied;
    this.state = state;
    this.#gracefulExits = command?.gracefulExits ?? this.#gracefulExits;
    if (state !== before && command) {
      const changes = (command.changes ?? []).map((change) =>
        change.text ? { ...change, actor: state.actors.get(change.id) as PersistedActor } : change,
      );
      handler.publish(changes, command);
      for (const change of changes) this.#history?.add(now, change);
    }
    handler.setOwner(node === '' || node === this.#node.nodeId ? undefined : { node, token });
    if (handler.session?.token !== token) handler.stopActors();
    if (!handler.session) void this.#acquireOwnership();
    if ((before.erasure?.doneAt ?? 0) !== (state.erasure?.doneAt ?? 0)) {
      void this.#erase(command?.type === 'forget' ? 0 : QUARANTINED_LOG_RETENTION_MS);
    }
  }

  /** The actors keep running until the next leader claims them, because the transfer can fail. */
  async prepareHandover(): Promise<void> {
    await this.#handler.session?.finishSteps();
    await this.#handler.session?.commitExit();
  }

  async leave(): Promise<void> {
    this.#hasStopped = true;
    await this.#handler.release();
    await this.#history?.finish();
  }

  stop(): void {
    this.#hasStopped = true;
    this.#handler.stop();
    this.#history?.stop();
  }

  /**
   * Erases deleted actors from the history, and removes quarantined log files that are at least
   * `minLogAgeMs` old. Raft erases deleted actors from the active log.
   */
  async #erase(minLogAgeMs: number): Promise<void> {
    await this.#history?.pruneDeletedActors((id) => this.state?.actors.get(id));
    await eraseQuarantinedLogs(this.#node, minLogAgeMs);
  }

  /**
   * Claims ownership and starts the actors if this node is the leader. Retries until it succeeds or
   * loses leadership.
   */
  async #acquireOwnership(): Promise<void> {
    if (this.#isClaiming) return;
    this.#isClaiming = true;
    while (this.#applied?.isLeader && !this.#handler.session && !this.#hasStopped) {
      try {
        const { token } = await this.commit('claim', { node: this.#node.nodeId });
        await this.#registerMachineVersion(token);
        if (this.state?.token === token && !this.#hasStopped) this.#startActors(token);
      } catch (error) {
        if (!isRpcError(error)) throw error;
        await sleep(RETRY_DELAY_MS);
      }
    }
    this.#isClaiming = false;
  }

  /**
   * Records this node's machine version in the replicated state before any actor runs on that
   * version.
   */
  async #registerMachineVersion(token: number): Promise<void> {
    const charts = this.state?.charts;
    if (charts && isCurrentMachineVersion(charts, this.#machineVersion)) return;
    for (const version of listVersionsToRegister(charts, this.#machineVersion))
      await this.commit('run', { token, ...version });
  }

  #startActors(token: number): void {
    const write: BatchWriter = async (batch) => {
      try {
        batch.changes = batch.changes.map((change) => this.#encodeAsDiff(change));
        if (this.version >= SINCE_VERSION.keyRetention) batch.keyRetentionMs = this.#keyRetentionMs;
        await this.commit('keep', { token, ...batch });
      } catch (error) {
        // The outcome of the write is unknown, so discard the host and start a new one from the
        // replicated state.
        if (this.#handler.session?.token === token) this.#handler.stopActors();
        void this.#acquireOwnership();
        throw error;
      }
    };
    const keep = createGroupCommit(write, (id) => this.state?.actors.get(id));
    this.#handler.startActors(this, token, keep);
  }

  /**
   * Replaces a change's serialized snapshot with a diff against the stored one, if the diff is much
   * smaller. The stored snapshot is a safe base because each change to an actor waits for the
   * previous change to commit.
   */
  #encodeAsDiff(change: PersistedChange): PersistedChange {
    if (this.version < SINCE_VERSION.textDiffs) return change;
    const { id, actor } = change;
    const stored = actor && this.state?.actors.get(id);
    const changes = stored && diffText(stored.text, actor.text);
    if (!changes) return change;
    const { text: _, ...actorFields } = actor;
    const text = { of: stored.version, changes };
    return { ...change, actor: actorFields as PersistedActor, text };
  }
}
