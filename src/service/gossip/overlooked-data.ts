import { UsageError } from '../../node/wire/usage-error.ts';
import type { NatsTransport } from '../../transport/nats/nats-transport.ts';
import { getDescription, hasStream, listSubclusters, mayBeInGroup } from './stream/jetstream.ts';
import type { GroupClusters } from '../lifecycle/service-kind.ts';

/**
 * Checks that a service without a stream hasn't moved into or out of a group, whose clusters have other
 * names. It skips the questions that the NATS user may not ask.
 *
 * @throws UsageError if the stream of the other arrangement exists.
 */
export async function checkNoOtherStream(
  wire: NatsTransport,
  group: GroupClusters | undefined,
): Promise<void> {
  const { cluster } = wire;
  if (!group) {
    for (const found of await listSubclusters(wire)) {
      if (!(await mayBeInGroup(wire, found))) continue;
      throw new UsageError(
        `Cluster "${cluster}" has no stream, but JetStream has the data of "${found}", which may be the key "${found.slice(cluster.length + 1)}" of a group named "${cluster}". To use that data, set the cluster name to "${found}". If it is unrelated, run: nats stream edit maelstate-${found} --description "${getDescription(undefined)}"`,
      );
    }
    return;
  }
  if (!(await hasStream(wire, group.name))) return;
  for (const member of group.members) if (await hasStream(wire, member)) return;
  throw new UsageError(
    `The group "${group.name}" has no streams, but JetStream has the data of a single service with that cluster name. To use that data, pass that service to its own serve() call, and give the group another cluster name. To start without that data, use another cluster name.`,
  );
}
