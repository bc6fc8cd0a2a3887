import { afterEach, expect, jest, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { serve } from 'maelstate/service';
import { startActors } from 'maelstate/testing';
import { createMachine } from 'xstate';
import { waitUntil } from '../../support/wait-until.ts';
import { formatRejectedDeliveries } from '../../../src/cli/commands/service/actor-status.ts';
import { RaftBackend } from '../../../src/actors/raft/raft-backend.ts';
import type { ActorDetails } from '../../../src/actors/api/follow-actor.ts';
import type { HostedActorsState } from '../../../src/actors/state/stored-state.ts';
import { resendOrDrop } from '../../../src/actors/messaging/undelivered.ts';
import { notes, sender } from '../../support/actors/note-machines.ts';

const unreachable = { machine: 'unreachable', id: '1' };
const receiver = { machine: 'notes', id: '1' };

afterEach(() => void jest.restoreAllMocks().useRealTimers());

/** Returns a function that lists the sizes of the writes to the actor store since this call. */
function recordWrites(): () => number[] {
  const { mock } = jest.spyOn(RaftBackend.prototype, 'commit');
  return () =>
    mock.calls
      .filter(([type]) => type === 'keep')
      .map(([, fields]) => JSON.stringify(fields).length);
}

test('drop writes a few bounded entries, and dropped events cause no further writes', async () => {
  const { sender: senders } = startActors({ sender });
  await senders.send('s1', { type: 'tell', to: unreachable, count: 3000 });
  const sizes = recordWrites();
  expect(await senders.drop({ id: 's1' })).toBe(3000);
  await senders.pass(10_000);
  expect(sizes().length).toBeLessThan(10);
  expect(Math.max(...sizes())).toBeLessThan(70_000);
  expect(await senders.undelivered()).toEqual([]);
});

test('sending, rejecting, and resending many large events writes bounded entries', async () => {
  const services = startActors({ sender, notes });
  const sizes = recordWrites();
  const event = { type: 'tell', to: receiver, as: 'unknown', text: 'x'.repeat(20_000) } as const;
  await Promise.all(Array.from({ length: 20 }, (_, id) => services.sender.send(String(id), event)));
  await services.sender.pass(1000);
  expect(await services.sender.resend()).toBe(20);
  await services.sender.pass(1000);
  expect(await services.sender.undelivered({ status: 'refused' })).toHaveLength(20);
  expect(Math.max(...sizes())).toBeLessThan(70_000);
});

test('a slow resend responds after 3 seconds, continues, and logs a later failure', async () => {
  jest.useFakeTimers();
  const rejected = { to: receiver, event: 'x'.repeat(100_000), problem: 'rejected' };
  const sent = new Map([['s1', ['a', 'b', 'c'].map((key) => ({ ...rejected, key }))]]);
  let writes = 0;
  const store = {
    latest: async () => ({ sent, token: 1 }) as unknown as HostedActorsState,
    commit: async () => {
      await new Promise((resolve) => setTimeout(resolve, 2000));
      if (++writes === 3) throw new Error('leader changed');
    },
  };
  const log = jest.fn();
  const response = resendOrDrop({ type: 'resend' }, store, log);
  await jest.advanceTimersByTimeAsync(3000);
  expect([await response, writes]).toEqual([{ events: 3, isInProgress: true }, 1]);
  await jest.advanceTimersByTimeAsync(3000);
  expect(log.mock.calls).toEqual([[expect.stringContaining('leader changed'), 'warning']]);
});

test('a resend that fails after its first write has an unknown outcome', async () => {
  const rejected = { to: receiver, event: 'x'.repeat(100_000), problem: 'rejected' };
  const sent = new Map([['s1', ['a', 'b'].map((key) => ({ ...rejected, key }))]]);
  const failAfter = (writes: number) => {
    const store = {
      latest: async () => ({ sent, token: 1 }) as unknown as HostedActorsState,
      commit: async () => {
        if (writes-- === 0) throw new RpcError('temporarily-unavailable', 'locked');
      },
    };
    return resendOrDrop({ type: 'resend' }, store, () => {});
  };
  await expect(failAfter(0)).rejects.toMatchObject({ isDefinite: true });
  await expect(failAfter(1)).rejects.toMatchObject({ isDefinite: false });
});

test('concurrent resend requests deliver each event once', async () => {
  const services = startActors({ sender, notes });
  await services.notes.restart(createMachine({ id: 'notes' }));
  await services.sender.send('s1', { type: 'tell', to: receiver, count: 3 });
  await services.sender.pass(1000);
  await services.notes.restart(notes);
  await Promise.all([services.sender.resend(), services.sender.resend()]);
  await services.sender.pass(1000);
  expect((await services.notes.get('1')).context.count).toBe(3);
  expect(await services.sender.undelivered()).toEqual([]);
});

test('a transition that would write more than 16 million characters fails without effect', async () => {
  const { sender: senders } = startActors({ sender });
  const event = { type: 'tell', to: unreachable, text: 'x'.repeat(850_000) } as const;
  await expect(senders.send('s1', { ...event, count: 20 })).rejects.toMatchObject({
    reason: 'abort',
  });
  expect(await senders.undelivered()).toEqual([]);
});

test('a large undelivered list omits payloads, which remain available by delivery key', async () => {
  const { sender: senders } = startActors({ sender });
  const text = 'x'.repeat(600_000);
  await senders.send('s1', { type: 'tell', to: unreachable, text, count: 2 });
  const [first, second] = await senders.undelivered();
  expect(first?.event).toEqual({ type: 'note', text });
  expect([second?.event, second?.isTruncated]).toEqual([{ type: 'note' }, true]);
  const [whole] = await senders.undelivered({ delivery: second?.delivery as string });
  expect(whole?.event).toEqual({ type: 'note', text });
});

test('a rejected event is reported even if 1,000 older events are pending', async () => {
  const senders = await serve(sender, { log: () => {} });
  try {
    await senders.send('s1', { type: 'tell', to: unreachable, count: 1000 });
    await senders.send('s1', { type: 'tell', to: { machine: 'sender', id: 's2' }, as: 'unknown' });
    await waitUntil(async () => (await senders.undelivered({ status: 'refused' })).length > 0);
    const ask = async ({ type, ...fields }: { type: string }) => {
      const request = { method: 'POST', body: JSON.stringify(fields) };
      const response = await senders.fetch(
        new Request(`http://127.0.0.1/${type}`, request),
        () => true,
      );
      return (await response.json()) as object;
    };
    expect(await formatRejectedDeliveries({ ask })).toMatch(/^s1 +unknown to sender s2/m);
    const { undelivered } = (await ask({ type: 'get', id: 's1' } as never)) as ActorDetails;
    expect(undelivered).toHaveLength(100);
    expect(undelivered?.at(-1)).toMatchObject({ status: 'refused' });
  } finally {
    await senders.close();
  }
});
