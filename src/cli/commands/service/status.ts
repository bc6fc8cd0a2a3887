import { type NodeReport, requestNodeReports } from '../../../service/nats/node-report.ts';
import type { ActorDetails, ActorHistory } from '../../../actors/http/console-data.ts';
import {
  describeActor,
  describeActors,
  formatActorHistory,
  formatRejectedDeliveries,
  formatTextTable,
} from './actor-status.ts';
import { formatGossipStatus } from './gossip-status.ts';
import { withServiceClient } from './request.ts';
import { fetchClusterReports, listClusterReports, withNatsWire } from './cluster-reports.ts';
import { fetchFromNode, type ServiceLocation } from './fetch-from-node.ts';
import { escapeControlCharacters } from '../../../node/wire/escape-control-characters.ts';
import { NatsTransport } from '../../../transport/nats/nats-transport.ts';
import { findStoredClusters } from './stored-services.ts';

/** Exit codes: whether the cluster has a leader with a quorum. */
const READY_STATUS = 0;
const NOT_READY_STATUS = 1;

/**
 * Prints the cluster's members, leader, and replication progress, and a summary of its actors.
 *
 * @param actor an actor ID; if set, prints only that actor's details and history
 * @returns the exit code: 0 if the service is ready
 * @throws UsageError if no node is reachable
 */
export async function runStatusCommand(location: ServiceLocation, actor?: string): Promise<number> {
  if (actor !== undefined) {
    const exitCode = await withServiceClient({ ...location, timeout: 5 }, async (client) => {
      const details = (await client.ask({ type: 'get', id: actor }, true)) as ActorDetails;
      const history = (await client.ask({ type: 'history', id: actor }, true)) as ActorHistory;
      process.stdout.write(`${describeActor(actor, details)}\n\n${formatActorHistory(history)}\n`);
    });
    // These requests only read, so an unknown outcome is an ordinary failure.
    return exitCode === 0 ? READY_STATUS : NOT_READY_STATUS;
  }
  const { nats, cluster } = location;
  const services = nats ? await withNatsWire(nats, cluster, 'status', listServices) : [];
  if (services.length > 0) {
    const rows = services.map(({ name, count, ready }) => [name, `${count}`, `${ready}`]);
    process.stdout.write(`${formatTextTable([['CLUSTER', 'PROCESSES', 'READY'], ...rows])}\n`);
    return services.every(({ ready }) => ready > 0) ? READY_STATUS : NOT_READY_STATUS;
  }
  const reports = nats
    ? await withNatsWire(nats, cluster, 'status', (wire) => fetchClusterReports(wire, nats))
    : [(await fetchFromNode('status', location)) as NodeReport];
  process.stdout.write(`${formatNodeTable(reports, nats === undefined ? '?' : 'unreachable')}\n`);
  for (const { service } of reports) {
    for (const problem of [service?.conflict, service?.full]) {
      if (problem) process.stdout.write(`\n${escapeControlCharacters(problem)}\n`);
    }
  }
  if (reports.some((report) => report.actors !== undefined && report.ready)) {
    await withServiceClient({ ...location, timeout: 5 }, async (client) => {
      for (const text of [await describeActors(client), await formatRejectedDeliveries(client)]) {
        if (text !== '') process.stdout.write(`\n${text}\n`);
      }
    });
  }
  return reports.some(({ ready }) => ready) ? READY_STATUS : NOT_READY_STATUS;
}

/** Returns the services of a group that have a stream, or none if the name is a single service's. */
async function listServices(wire: NatsTransport) {
  for await (const _ of requestNodeReports(wire, 1000)) return [];
  const names = await findStoredClusters(wire).catch(() => []);
  const services = names.filter((name) => name !== wire.cluster);
  return Promise.all(
    services.map(async (name) => {
      const reports = await listClusterReports(new NatsTransport(wire.session, name));
      return { name, count: reports.length, ready: reports.filter(({ ready }) => ready).length };
    }),
  );
}

/**
 * Formats a table with one row per node.
 *
 * @param unreachableLabel the role to show for members that sent no report
 */
function formatNodeTable(reports: readonly NodeReport[], unreachableLabel: string): string {
  if (reports.some(({ gossip }) => gossip)) return formatGossipStatus(reports, unreachableLabel);
  const byId = new Map(reports.map((report) => [report.node, report]));
  const reference = reports.find(({ ready }) => ready) ?? reports[0];
  const { members = [], wanted = [] } = reference?.service ?? {};
  if (reference && usesPostgres(reference)) {
    const { leader, shards } = reference.service ?? {};
    const rows = members.map((id) => {
      if (!shards) return [id, id === leader ? 'owner' : 'standby'];
      const owned = shards.flatMap((owner, index) => (owner === id ? [index] : []));
      return [id, owned.length > 0 ? 'owner' : 'standby', owned.join(',')];
    });
    const table = formatTextTable([['PROCESS', 'ROLE', ...(shards ? ['SHARDS'] : [])], ...rows]);
    if (leader) return table;
    return `${table}\n\nNo process owns ${shards ? 'some of ' : ''}the actors. If this persists, check the server log for PostgreSQL errors.`;
  }
  const ids = [...new Set([...members, ...wanted, ...byId.keys()])].toSorted();
  const rows = ids.map((id) => {
    const row = formatNodeRow(byId.get(id)) ?? [id, unreachableLabel];
    if (members.length === 0 || members.includes(id)) return row;
    return [id, wanted.includes(id) ? 'joining' : 'non-member', ...row.slice(2)];
  });
  const tableRows = [['NODE', 'ROLE', 'TERM', 'APPLIED', 'LOG', 'VERSION', 'PROCESS'], ...rows];
  return formatTextTable(tableRows);
}

/** Raft nodes have other roles, such as `leader` and `follower`. */
const usesPostgres = ({ actors, service }: NodeReport) =>
  actors !== undefined && (service?.role === 'owner' || service?.role === 'standby');

function formatNodeRow(report: NodeReport | undefined): string[] | undefined {
  if (!report) return undefined;
  const { node: id, service, state, process: where } = report;
  const role = state === 'serving' ? (service?.role ?? 'running') : state;
  if (!service) return [id, role, '', '', '', '', where];
  const { term, appliedIndex, logEntries, versions } = service;
  return [id, role, ...[term, appliedIndex, logEntries, versions.service].map(String), where];
}
