import { sharedCounters, sharedMap } from 'maelstate/gossip';
import { serve, type ServeOptions } from 'maelstate/service';

export async function startGateway(options: ServeOptions<'auto'>) {
  const services = {
    revoked: sharedMap<true>({ ttlMs: 20 * 60_000 }),
    hits: sharedCounters({ ttlMs: 2 * 60_000 }),
    presence: sharedMap<string>({ ttlMs: 30_000 }),
  };
  const { revoked, hits, presence, close } = await serve(services, options);

  const logOut = (id: string) => revoked.set(id, true);
  const isRevoked = async (id: string) => (await revoked.get(id)) === true;

  async function isAllowed(user: string) {
    const minute = Math.floor(Date.now() / 60_000);
    return (await hits.add(`${user}/${minute}`)) <= 100;
  }

  const markOnline = (room: string, user: string) => presence.set(`${room}/${user}`, user);
  const watchRoom = (room: string, show: (users: string[]) => void) =>
    presence.subscribe(`${room}/`, (entries) => show(entries.map(([, user]) => user)));

  return { logOut, isRevoked, isAllowed, markOnline, watchRoom, close };
}
