import { expect, it } from '@jest/globals';
import { join } from 'node:path';
import { connect } from '@nats-io/transport-node';
import { serve } from 'maelstate/service';
import flags from '../../../machines/flags/flags.ts';
import { findFreePort } from '../../support/free-port.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { callerOf, serveOrders } from '../order-scenario.ts';
import { KeyRecorder } from './key-recorder.ts';

const { run, folder } = createCommandLine();

/** Requests that a follower forwards to the leader. Raft messages depend on timing here, so they are left out. */
const FORWARDED = /^(send|start|end|undelivered)(_ok)?$/;

describeOnNats('an actor cluster on NATS', () => {
  it('keeps every known subject, header, and key in forwarded requests and reports', async () => {
    const keys = new KeyRecorder();
    const server = await NatsServer.start();
    const observer = await connect({ servers: server.url });
    observer.subscribe('>', {
      callback: (_, message) => {
        const subject = message.subject.replace(/\.(inbox)\..*/, '.$1');
        if (/^maelstate\.default\.(n\d|all|inbox)\b/.test(subject)) {
          keys.add(`subject=${subject.replace(/n\d/, 'NODE')}`);
        }
        for (const name of message.headers?.keys() ?? []) keys.add(`header=${name}`);
        if (message.headers || !/^[[{]/.test(message.string())) return;
        for (const item of [message.json<any>()].flat()) {
          if (FORWARDED.test(item.body?.type)) keys.recordMessage(item.body);
          if (!item.body) keys.record('report', { ...item, state: null, service: null });
        }
      },
    });
    await observer.flush();
    const nodes = ['n0', 'n1'];
    const options = {
      nats: server.url,
      nodes,
      cluster: 'default',
      inMemory: true,
      electionTimeout: 2000,
    };
    const services = await Promise.all(
      nodes.map((id) => serveOrders(serve, '1', { ...options, id })),
    );
    try {
      for (const [index, service] of services.entries()) {
        const call = callerOf(service);
        const path = `/order/order${index}`;
        await waitUntil(async () => (await call('PUT', path, { total: 1 })).status === 'active');
        await call('POST', path, { type: 'review' });
        await call('POST', '/undelivered');
        await call('DELETE', path);
      }
      await run(['backup', '--nats', server.url, '--out', join(folder, 'backup')]);
      await observer.flush();
    } finally {
      await Promise.all(services.map((service) => service.close()));
      await observer.close();
      await server.stop();
    }
    expect(keys.compareWithList('nats')).toBeUndefined();
  });
});

describeOnNats('a gossip cluster with open membership', () => {
  it('keeps every known subject, key, and metric in announcements and reports', async () => {
    const keys = new KeyRecorder();
    const server = await NatsServer.start();
    const observer = await connect({ servers: server.url });
    const subject = 'maelstate.default.all.members';
    const announcements = observer.subscribe(subject, { max: 1 });
    // A peer that only sends reports keeps the node behind.
    const gossip = { members: ['peer'], isOpen: true };
    const peer = { node: 'peer', kind: 'flags', state: 'serving', gossip };
    const reports = observer.subscribe('maelstate.default.all.report', {
      callback: (_, message) => void message.respond(JSON.stringify(peer)),
    });
    await observer.flush();
    const port = await findFreePort();
    const token = 'a'.repeat(16);
    const headers = { authorization: `Bearer ${token}` };
    const serving = serve(flags, { nats: server.url, nodes: 'auto', port, token, log() {} });
    try {
      for await (const message of announcements) keys.record('announcement', message.json());
      const get = (path: string) => fetch(`http://127.0.0.1:${port}/${path}`, { headers });
      const readGossip = async () => ((await (await get('status')).json()) as any).gossip;
      keys.record('gossip', await waitUntil(readGossip));
      const metrics = await (await get('metrics')).text();
      if (/^maelstate_members 2$/m.test(metrics)) keys.add('metric=maelstate_members');
    } finally {
      reports.unsubscribe();
      observer.publish(subject, JSON.stringify({ node: 'peer', kind: 'flags', hasLeft: true }));
      await (await serving).close();
      await observer.close();
      await server.stop();
    }
    expect(keys.compareWithList('open-membership')).toBeUndefined();
  });
});
