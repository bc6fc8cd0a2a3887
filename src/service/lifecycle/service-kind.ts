import type { TObject } from 'typebox';
import type { Log } from '../../node/api/log.ts';
import type { ConfiguredNode } from '../../node/runtime/options/command-line.ts';
import type { ClientOptions } from '../client/service-client.ts';
import type { ServiceDefinition } from '../common/service-definition.ts';
import type { CreateApp } from '../http/service-app.ts';
import type { RunningService } from './run-lifecycle.ts';
import type { ServiceStartOptions } from './start-options.ts';
import type { ServeGroup } from './serve-group.ts';

/** The `cluster` option of a group, and the clusters of its services. */
export interface GroupClusters {
  name: string;
  members: string[];
}

/** A service that is about to start. */
export interface ServiceSetup<Definition = ServiceDefinition, Options = object> {
  definition: Definition;
  /** The program created from `definition`. */
  program: ConfiguredNode;
  options: Options &
    ServiceStartOptions & {
      log: Log;
      /** The services whose backups must be consistent with this service's backup. */
      related?: string[] | undefined;
      /** Set for a service of `serve({ a, b })`. */
      groupClusters?: GroupClusters | undefined;
    };
  /** Returns an option's name as the user wrote it, such as `--data-dir` for `dataDir`. */
  formatOption(option: string): string;
  /** Set in tests, which can keep their data in memory without `inMemory`. */
  allowsMemory?: boolean;
  createApp: CreateApp;
  group: ServeGroup;
}

export interface LocalClientOptions extends Pick<ClientOptions, 'timeoutMs' | 'totalTimeoutMs'> {
  log: Log;
  /** Shuts the service down. */
  close(): Promise<void>;
}

/** The client that `serve()` returns, and its part in a shutdown. */
export interface LocalClient {
  /** They include `close`. */
  methods: object;
  /** Waits up to 5 seconds for the pending calls, except long polls. */
  waitForPending(): Promise<void>;
  endWatchers(): void | Promise<void>;
}

/** Everything that differs between gossip services, Raft services, and durable actors. */
export interface ServiceKind<
  Definition = ServiceDefinition,
  Options = object,
  Service extends RunningService = RunningService,
> {
  /** Replaces the definition's option schemas, if they depend on the start options. */
  getSchemas?(definition: Definition, options: Options): TObject;
  /** `serve()` calls this for each of its services before it starts any. */
  register?(definition: Definition, options: Options & { dataDir?: string | undefined }): void;
  /** Returns why the service can't start with its options, or `undefined` if it can. */
  validate(setup: ServiceSetup<Definition, Options>): string | undefined;
  /** Starts the back end. */
  start(setup: ServiceSetup<Definition, Options>): Promise<Service>;
  /** Creates the HTTP routes. */
  createApp: CreateApp;
  /** Creates the client of a service that has started. */
  createClient(
    definition: Definition,
    service: Service,
    options: LocalClientOptions,
  ): LocalClient | Promise<LocalClient>;
}
