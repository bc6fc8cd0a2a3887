import { NatsTransport } from '../../../transport/nats/nats-transport.ts';
import { listReports, type NodeReport } from '../../../service/nats/node-report.ts';
import { createUnavailableError } from './unavailable.ts';

/** How long to wait for nodes to answer, in milliseconds. */
const REPORT_TIMEOUT_MS = 1000;

/** Connects to a cluster on NATS without joining it. */
export async function withNatsWire<T>(
  url: string,
  cluster: string,
  name: string,
  useWire: (wire: NatsTransport) => Promise<T>,
): Promise<T> {
  const wire = await NatsTransport.connect(url, cluster, name, () => {});
  try {
    return await useWire(wire);
  } finally {
    await wire.close();
  }
}

export const listClusterReports = (wire: NatsTransport): Promise<NodeReport[]> =>
  listReports(wire, REPORT_TIMEOUT_MS, REPORT_TIMEOUT_MS / 2);

/**
 * Collects the status report of every node that responds.
 *
 * @param url the NATS URL, for the error message
 * @throws UsageError if no node responds
 */
export async function fetchClusterReports(wire: NatsTransport, url: string): Promise<NodeReport[]> {
  const reports = await listClusterReports(wire);
  if (reports.length > 0) return reports;
  throw createUnavailableError(
    `No node of cluster "${wire.cluster}" is connected to NATS at ${url}, or NATS denies access to that cluster. In a group, each service's cluster is named CLUSTER-KEY.`,
  );
}
