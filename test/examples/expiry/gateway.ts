import { serve } from 'maelstate/service';
import limits from './limits.ts';
import presence from './presence.ts';
import revocations from './revocations.ts';

export async function startGateway(nats: string, cluster: string) {
  const state = await serve({ revocations, limits, presence }, { nats, cluster, nodes: 'auto' });

  const logOut = (id: string) => state.revocations.revoke({ id });
  const isRevoked = async (id: string) => (await state.revocations.check({ id })).isRevoked;

  async function isAllowed(user: string) {
    const { count } = await state.limits.hit({ key: `${user}:${Math.floor(Date.now() / 60_000)}` });
    return count <= 100;
  }

  const markOnline = (user: string) => state.presence.ping({ user });
  const watchOnline = () => state.presence.watch({ type: 'list' });

  return { logOut, isRevoked, isAllowed, markOnline, watchOnline, close: () => state.close() };
}
