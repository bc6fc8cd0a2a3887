import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { ServiceStatus } from '../../../src/node/api/service-status.ts';
import { NatsTransport } from '../../../src/transport/nats/nats-transport.ts';
import { logClusterEvents } from '../../../src/service/nats/log-cluster-events.ts';
import { serveNodeReports, type NodeReport } from '../../../src/service/nats/node-report.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';

describeOnNats('logClusterEvents', () => {
  let server: NatsServer;
  beforeAll(async () => void (server = await NatsServer.start()));
  afterAll(() => server.stop());

  test('logs leader changes, membership changes, unavailability, and recovery', async () => {
    const transport = await NatsTransport.connect(server.url, 'left', 'n0', () => {});
    const logs: string[] = [];
    const initialMembers = ['n0', 'n1', 'n2'];
    // The status that the node reports, indexed by the number of lines logged so far.
    const states = [
      { leader: 'n1', term: 1 },
      undefined, // Skipped, because the first status logs two lines.
      { leader: null, term: 1 },
      { leader: 'n1', term: 2 }, // The leader is unchanged, so it isn't logged again.
      { leader: 'n2', term: 3 },
      { leader: 'n2', term: 3, members: [...initialMembers, 'n3'] },
    ];
    const report = (): NodeReport | undefined => {
      const state = states[logs.length];
      if (!state) return undefined;
      const service = {
        role: 'follower',
        isReady: state.leader !== null,
        members: initialMembers,
        ...state,
      };
      const baseReport = { node: 'n0', process: '', state: 'serving', lostMessages: 0 };
      return { ...baseReport, service: service as unknown as ServiceStatus };
    };
    await logClusterEvents(
      transport,
      report,
      (text) => logs.push(text),
      ({ node }) => `${node} is ready`,
    );
    expect(logs).toEqual([
      'n0 is ready',
      'n1 is the leader in term 1',
      'n0 is waiting for n1, n2. A majority of nodes must be running, and a new cluster needs all its nodes.',
      'n0 is available again',
      'n2 is the leader in term 3',
      'Cluster membership changed: n0, n1, n2, n3',
    ]);
    await transport.close();
  });

  test('logs the current members when a node without data has an outdated --nodes list', async () => {
    const [transport, other] = (await Promise.all(
      ['n1', 'n3'].map((id) => NatsTransport.connect(server.url, 'changed', id, () => {})),
    )) as [NatsTransport, NatsTransport];
    const createReport = (node: string, role: string, leader: string | null, members: string[]) => {
      const service = { role, leader, members, isReady: leader !== null, appliedIndex: 0 };
      const baseReport = { node, process: '', state: 'serving', lostMessages: 0 };
      return { ...baseReport, service: service as unknown as ServiceStatus };
    };
    serveNodeReports(other, () => createReport('n3', 'leader', 'n3', ['n1', 'n2', 'n3']));
    const logs: string[] = [];
    await logClusterEvents(
      transport,
      () => (logs.length > 0 ? undefined : createReport('n1', 'joining', null, ['n0', 'n1', 'n2'])),
      (text) => logs.push(text),
      () => '',
    );
    expect(logs).toEqual([
      expect.stringContaining('Restart it with the current members: --nodes n1,n2,n3'),
    ]);
    await Promise.all([transport.close(), other.close()]);
  });
});
