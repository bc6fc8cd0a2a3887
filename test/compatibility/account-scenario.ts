// The program that wrote `fixtures/27832e39`, in which version 2 had a `migrate` function.
import { assign, createMachine } from 'xstate';
import { waitUntil } from '../support/wait-until.ts';

/** It ignores the version, so a missing or repeated conversion shows in the balance. */
export const toCents = ({ context }: any) => ({ context: { balance: context.balance * 100 } });

/** Version 1 counts in euros, and fails an audit. Version 2 counts in cents. */
export function createAccount(version: '1' | '2', sendStatement = (_balance: number) => {}) {
  const unit = version === '1' ? 1 : 100;
  const deposit = assign(({ context, event }: any) => ({
    balance: context.balance + event.euros * unit,
  }));
  const audit = assign(() => {
    if (version === '1') throw new Error('The audit failed');
    return {};
  });
  const states = {
    open: { on: { deposit: { actions: 'deposit' }, audit: 'auditing', close: 'closed' } },
    auditing: { after: { 1: { target: 'open', actions: 'audit' } } },
    closed: { type: 'final', entry: 'sendStatement' },
  };
  const config = { id: 'account', version, context: { balance: 0 }, initial: 'open', states };
  const actions = {
    deposit,
    audit,
    sendStatement: ({ context }: any) => sendStatement(context.balance),
  };
  return createMachine(config as never, { actions } as never);
}

/** @param deploy starts a module with the `serve` of the release, and returns its client */
export async function runAccountScenario(deploy: (module: object) => Promise<any>): Promise<void> {
  const first = await deploy({ default: createAccount('1') });
  await first.start('empty');
  for (const id of ['converted', 'failed']) await first.send(id, { type: 'deposit', euros: 5 });
  await first.send('failed', { type: 'audit' });
  await waitUntil(async () => (await first.get('failed')).status === 'error');
  await first.close();

  const machine = createAccount('2', () => new Promise(() => {}));
  const second = await deploy({ default: machine, migrate: toCents });
  for (const id of ['converted', 'empty']) await second.send(id, { type: 'deposit', euros: 0 });
  for (const id of ['new', 'closed']) await second.send(id, { type: 'deposit', euros: 7 });
  await second.send('closed', { type: 'close' });
  await second.close();
}
