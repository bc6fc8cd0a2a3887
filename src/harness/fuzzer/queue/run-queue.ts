import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import {
  AckPolicy,
  type Consumer,
  DiscardPolicy,
  JetStreamApiCodes,
  JetStreamApiError,
  type JetStreamClient,
  type JetStreamManager,
  type JsMsg,
  jetstreamManager,
  RetentionPolicy,
} from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { UsageError } from '../../../node/wire/usage-error.ts';
import type { ExploredRun, ExploreTask } from '../explore-worker.ts';
import { readJetStreamDomain } from '../../../transport/nats/connect-to-nats.ts';
import { getInitialSize, getLimits } from '../../../transport/nats/jetstream-account.ts';

/** If a worker sends no acknowledgment or heartbeat for this long, its run is redelivered. */
export const RUN_ACK_WAIT_MS = 10_000;

/** Retention period of queued runs, results, and inactive consumers: 7 days. */
const RETENTION_NS = 7 * 24 * 3600 * 1e9;

/** Maximum number of runs in progress across all workers. */
const MAX_RUNS_IN_PROGRESS = 100_000;

const TASK_STREAM = 'maelstate-explore-tasks';
const RESULT_STREAM = 'maelstate-explore-results';

/** Returns the subject on which workers report that they can't store results. */
const getErrorSubject = (id: string) => `maelstate-explore-problems.${id}`;

/**
 * The settings shared by all runs of an exploration. Includes the bundled source of the node and
 * workload, because workers on other hosts can't read those files.
 */
interface ExplorationPlan extends Pick<ExploreTask, 'options' | 'args' | 'recordsCoverage'> {
  node: string;
  workload?: { source: string; code: string };
}

/**
 * Returns a digest of this package's code, which serves as its version. A seed reproduces the same
 * run only on identical code.
 */
function computePackageDigest(): string {
  const hash = createHash('sha256');
  const files = readdirSync(import.meta.dirname).filter((file) => file.endsWith('.js'));
  for (const file of files.toSorted()) hash.update(readFileSync(join(import.meta.dirname, file)));
  return hash.digest('hex').slice(0, 12);
}

/** A JetStream work queue of fuzzing runs, and a stream of their results keyed by seed. */
export class RunQueue {
  readonly #version = computePackageDigest();
  readonly #connection: NatsConnection;
  readonly #client: JetStreamClient;
  readonly #manager: JetStreamManager;

  private constructor(
    connection: NatsConnection,
    client: JetStreamClient,
    manager: JetStreamManager,
  ) {
    this.#connection = connection;
    this.#client = client;
    this.#manager = manager;
  }

  /**
   * Opens the queue and creates its streams if necessary.
   *
   * @throws UsageError if JetStream is disabled or out of storage. The connection is closed first.
   */
  static async open(connection: NatsConnection): Promise<RunQueue> {
    try {
      return await RunQueue.#open(connection);
    } catch (error) {
      await connection.close();
      throw new UsageError(
        `Cannot open the JetStream work queue: ${(error as Error).message}. Check that the NATS server runs with JetStream enabled (\`nats-server -js\`) and has free storage.`,
      );
    }
  }

  static async #open(connection: NatsConnection): Promise<RunQueue> {
    const domain = readJetStreamDomain();
    const manager = await jetstreamManager(connection, domain ? { domain } : {});
    const size = getInitialSize(getLimits(await manager.getAccountInfo(), 1));
    // By default, a stream at its `max_bytes` would silently drop runs and results.
    const limit = size.max_bytes && { ...size, discard: DiscardPolicy.New };
    const common = { max_age: RETENTION_NS, max_msgs_per_subject: 1, ...limit };
    await manager.streams.add({
      ...common,
      name: TASK_STREAM,
      subjects: [`${TASK_STREAM}.>`],
      retention: RetentionPolicy.Workqueue,
    });
    await manager.streams.add({ ...common, name: RESULT_STREAM, subjects: [`${RESULT_STREAM}.>`] });
    return new RunQueue(connection, manager.jetstream(), manager);
  }

  /**
   * Publishes an exploration's plan for the workers and returns its ID. Equal plans have the same
   * ID.
   */
  async publishPlan(plan: ExplorationPlan): Promise<string> {
    const text = JSON.stringify(plan);
    const id = createHash('sha256').update(text).update(this.#version).digest('hex').slice(0, 16);
    await this.#client.publish(`${RESULT_STREAM}.${id}.plan`, gzipSync(text));
    return id;
  }

  async readPlan(id: string): Promise<ExplorationPlan> {
    const found = await this.#manager.streams.getMessage(RESULT_STREAM, {
      last_by_subj: `${RESULT_STREAM}.${id}.plan`,
    });
    if (!found) throw new Error(`Exploration ${id} not found. It has finished or expired.`);
    return JSON.parse(gunzipSync(found.data).toString());
  }

  /** Enqueues a run, unless it is already queued. */
  async add(id: string, seed: number): Promise<void> {
    const onlyIfAbsent = { expect: { lastSubjectSequence: 0 } };
    try {
      await this.#client.publish(`${TASK_STREAM}.${this.#version}.${id}.${seed}`, '', onlyIfAbsent);
    } catch (error) {
      const { StreamWrongLastSequence: alreadyQueuedCode } = JetStreamApiCodes;
      if (!(error instanceof JetStreamApiError) || error.code !== alreadyQueuedCode) throw error;
    }
  }

  /** Puts a run back into the queue because its worker was stopped. This does not count as a failed delivery. */
  async requeue({ subject }: JsMsg): Promise<void> {
    await this.#client.publish(subject, '');
  }

  /** Returns the seeds of the runs that already have a result. */
  async getCompletedSeeds(id: string): Promise<Set<number>> {
    const filter = `${RESULT_STREAM}.${id}.run.*`;
    const { state } = await this.#manager.streams.info(RESULT_STREAM, { subjects_filter: filter });
    const subjects = Object.keys(state.subjects ?? {});
    return new Set(subjects.map((subject) => Number(subject.split('.').at(-1))));
  }

  /** Returns the shared consumer of the runs that are queued for this package version. */
  async openTaskConsumer(): Promise<Consumer> {
    const name = `workers-${this.#version}`;
    await this.#manager.consumers.add(TASK_STREAM, {
      durable_name: name,
      filter_subject: `${TASK_STREAM}.${this.#version}.>`,
      ack_policy: AckPolicy.Explicit,
      ack_wait: RUN_ACK_WAIT_MS * 1e6,
      max_ack_pending: MAX_RUNS_IN_PROGRESS,
      inactive_threshold: RETENTION_NS,
    });
    return this.#client.consumers.get(TASK_STREAM, name);
  }

  /** Counts the queued runs that need a worker with a different package version. */
  async countRunsForOtherVersions(): Promise<number> {
    const { state } = await this.#manager.streams.info(TASK_STREAM, {
      subjects_filter: `${TASK_STREAM}.>`,
    });
    const subjects = Object.keys(state.subjects ?? {});
    return subjects.filter((subject) => !subject.startsWith(`${TASK_STREAM}.${this.#version}.`))
      .length;
  }

  /**
   * Stores the result of a run. If JetStream rejects it, notifies the process that started the
   * exploration.
   */
  async report(id: string, run: ExploredRun): Promise<void> {
    try {
      await this.#client.publish(`${RESULT_STREAM}.${id}.run.${run.seed}`, JSON.stringify(run));
    } catch (error) {
      // Other errors are transient, and the run is redelivered.
      if (error instanceof JetStreamApiError) {
        this.#connection.publish(getErrorSubject(id), error.message);
      }
      throw error;
    }
  }

  /** Calls `callback` when a worker fails to store the result of a run. */
  onStoreError(id: string, callback: (text: string) => void): void {
    this.#connection.subscribe(getErrorSubject(id), {
      callback: (error, message) => callback(error ? error.message : message.string()),
    });
  }

  /** Returns a consumer of an exploration's existing and future results. */
  async openResultConsumer(id: string): Promise<Consumer> {
    return this.#client.consumers.get(RESULT_STREAM, {
      filter_subjects: `${RESULT_STREAM}.${id}.run.*`,
    });
  }

  /** Deletes an exploration's queued runs and its results. */
  async purge(id: string): Promise<void> {
    await this.#manager.streams.purge(TASK_STREAM, {
      filter: `${TASK_STREAM}.${this.#version}.${id}.*`,
    });
    await this.#manager.streams.purge(RESULT_STREAM, { filter: `${RESULT_STREAM}.${id}.>` });
  }
}
