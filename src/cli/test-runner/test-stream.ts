import type { Log } from '../../node/api/log.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { getStreamName, hasStream } from '../../service/gossip/stream/jetstream.ts';
import { JetStreamApi } from '../../service/gossip/stream/jetstream-api.ts';
import type { NatsTransport } from '../../transport/nats/nats-transport.ts';

/**
 * Returns whether the gossip nodes of a test can have a stream.
 *
 * @throws UsageError if their cluster already has one.
 */
export async function canCreateTestStream(wire: NatsTransport): Promise<boolean> {
  const { cluster } = wire;
  const exists = await hasStream(wire, cluster).catch(() => undefined);
  if (!exists) return exists === false;
  throw new UsageError(
    `Cluster "${cluster}" has data in JetStream, which the test would change. Pass an unused name to --cluster. If an earlier test has left that data, run: nats stream rm ${getStreamName(cluster)}`,
  );
}

export async function removeTestStream(wire: NatsTransport, log: Log): Promise<void> {
  const name = getStreamName(wire.cluster);
  try {
    if (await hasStream(wire, wire.cluster))
      await new JetStreamApi(wire).call(`STREAM.DELETE.${name}`);
  } catch (error) {
    log(`Cannot remove the test's stream ${name}: ${(error as Error).message}`, 'warning');
  }
}
