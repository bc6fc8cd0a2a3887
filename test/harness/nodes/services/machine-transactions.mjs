import { bug, service } from './settings.mjs';
import { createMachineNode } from './styles.mjs';

function execute(operations, stored = { lists: {}, version: 0 }) {
  const lists = { ...stored.lists };
  const txn = operations.map(([f, key, value]) => {
    if (f === 'r') return [f, key, lists[key] ?? null];
    lists[key] = [...(lists[key] ?? []), value];
    return [f, key, value];
  });
  return { lists, txn, version: stored.version + 1 };
}

export default createMachineNode({
  src: 'update',
  getInput: ({ txn }, nodeId) => ({
    service,
    key: bug === 'private-keys' ? nodeId : 'root',
    change: (stored) => execute(txn, stored),
  }),
  getReply: ({ txn }) => ({ txn }),
});
