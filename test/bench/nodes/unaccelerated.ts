// The broadcast node on XState's interpreter.
import broadcast from '../../../machines/broadcast/broadcast.ts';
import { getOriginalMachine } from '../../../src/node/interpreter/fast.ts';

const { create } = broadcast;
broadcast.create = (...args) => {
  const program = create(...args);
  return { ...program, machine: getOriginalMachine(program.machine)! };
};

export default broadcast;
