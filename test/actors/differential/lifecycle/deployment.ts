import { RpcError } from 'maelstate';
import { actorRef } from 'maelstate/client';
import type { ActorHost } from '../../../../src/actors/host/actor-host.ts';
import type { HostOptions } from '../../../../src/actors/host/environment/host-environment.ts';
import { MAX_RETRY_MS } from '../../../../src/actors/host/turns/turn-runner.ts';
import { planMigration } from '../../../../src/actors/migration/plan-migration.ts';
import type { PersistedChange } from '../../../../src/actors/state/stored-state.ts';
import type { CreateHost } from '../run-durable.ts';
import { flush } from '../run-xstate.ts';
import { TestClock } from '../world.ts';
import { buildModule } from './build-module.ts';
import type { Case, Edit } from './generate-case.ts';
import { Services } from './services.ts';

export const ACTOR_ID = 'a';

/** Serves a module on the storage of its machine, and returns the client once the host exists. */
export type OpenService = (
  module: ReturnType<typeof buildModule>,
  createHost: CreateHost,
) => Promise<any>;

let machineCount = 0;

/** The service of one case through its restarts, with a simulated clock and commits that can fail. */
export class Deployment {
  /** Unique, so that back ends store the cases apart. It is also the ID of the case's ledger. */
  readonly machineId = `machine${++machineCount}`;
  readonly services = new Services();
  /** The committed changes, as the objects that watchers get. */
  readonly changes: PersistedChange[] = [];
  client: any;
  /** While this is set, every second commit fails. */
  failsCommits = false;
  failedCommitCount = 0;
  readonly #case: Case;
  readonly #open: OpenService;
  readonly #clock = new TestClock(Date.now());
  readonly #edits: Edit[] = [];
  #host!: ActorHost;
  #options!: HostOptions;
  #hasLastCommitFailed = false;

  constructor(testCase: Case, open: OpenService) {
    this.#case = testCase;
    this.#open = open;
  }

  /** Whether the back end repeats the step of a side effect. Raft restarts the host instead. */
  get repeatsSteps(): boolean {
    return this.#options.source !== undefined;
  }

  /** Starts or restarts the service, and returns the reasons for which `plan` says that the actor is blocked. */
  async start(edit?: Edit): Promise<string[]> {
    const { machineId: id, services } = this;
    await this.client?.close();
    services.interrupt();
    const actors = new Map(this.changes.map((change) => [change.id, change.actor]));
    if (edit) this.#edits.push(edit);
    const ledger = actorRef('ledger', id);
    const module = buildModule(this.#case, { id, edits: this.#edits, services, ledger });
    this.client = await this.#open(module, this.#createHost);
    const target = {
      name: id,
      machine: module.default,
      module,
      charts: this.#options.state().charts,
    };
    return planMigration(target, { actors, sent: new Map() } as never).waits.map(
      ({ what }) => what,
    );
  }

  /** Loads the actor, and waits until it has nothing left to commit. */
  readonly waitUntilIdle = async (): Promise<void> => {
    for (let count = -1; count !== this.changes.length + this.failedCommitCount;) {
      count = this.changes.length + this.failedCommitCount;
      await flush();
      await this.#host.wake(ACTOR_ID);
    }
  };

  async pass(ms: number): Promise<void> {
    const clock = this.#clock;
    const end = clock.now + ms;
    await this.waitUntilIdle();
    for (let timer; (timer = clock.peek(end)); await this.waitUntilIdle()) clock.fire(timer);
    clock.now = end;
  }

  readonly #createHost: CreateHost = (options, Host) => {
    const clock = this.#clock;
    const keep: HostOptions['keep'] = async (change, ...records) => {
      if (change) this.#injectFailure();
      await options.keep(change, ...records);
      if (change) this.changes.push(change);
    };
    this.#options = options;
    this.#host = new Host({
      ...options,
      keep,
      clock,
      now: () => clock.now,
      getDelayStart: undefined,
    });
    return this.#host;
  };

  #injectFailure(): void {
    this.#hasLastCommitFailed = this.failsCommits && !this.#hasLastCommitFailed;
    if (!this.#hasLastCommitFailed) return;
    this.failedCommitCount++;
    // Ends the host's delay without moving the clock, which would shift the timers of the step.
    setImmediate(() => {
      for (let timer; (timer = this.#clock.peek(this.#clock.now + MAX_RETRY_MS)); timer.run())
        this.#clock.clearTimeout(timer);
    });
    throw new RpcError('temporarily-unavailable', 'planned failure of a commit');
  }
}
