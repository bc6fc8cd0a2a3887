import { bug, service } from './settings.mjs';
import { createMachineNode } from './styles.mjs';

export default createMachineNode({
  src: 'rpc',
  getInput: () => ({ dest: service, body: { type: 'ts' } }),
  getReply: ({ ts }) => ({ id: bug === 'wraps-around' ? ts % 2 : ts }),
});
