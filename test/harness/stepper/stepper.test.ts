import { describe, expect, it } from '@jest/globals';
import broadcast from '../../support/nodes/flood.ts';
import {
  toNodeDefinition,
  type NodeDefinition,
  getOptionDefaults,
} from '../../../src/node/api/define-node.ts';
import { StepPreviewer } from '../../../src/harness/player/step-previewer.ts';
import { Stepper } from '../../../src/harness/stepper/stepper.ts';
import { createMachineTarget } from '../../../src/harness/stepper/machine-target.ts';
import { broadcastWorkload } from '../../../src/harness/workloads/builtin/broadcast.ts';

const node = toNodeDefinition(broadcast) as NodeDefinition;
const target = createMachineTarget(node.create(getOptionDefaults(node.options)), broadcastWorkload);

const getMessagesByNode = (stepper: Stepper) =>
  stepper.nodes.map(({ snapshot }) => (snapshot?.context as { messages: number[] })?.messages);

const gossipInFlight = ['start 3 line', 'ask n0 broadcast 7', 'fire n0'];

describe('Stepper', () => {
  it('holds messages until they are delivered', () => {
    const stepper = new Stepper(target, gossipInFlight);
    expect(stepper.waiting).toMatchObject([{ src: 'n0', dest: 'n1', body: { messages: [7] } }]);
    expect(getMessagesByNode(stepper)).toEqual([[7], [], []]);
    stepper.choose('deliver n0 n1');
    expect(getMessagesByNode(stepper)).toEqual([[7], [7], []]);
  });

  it('duplicates all in-flight messages', () => {
    const stepper = new Stepper(target, ['start 3', 'ask n0 broadcast 7', 'fire n0', 'double']);
    expect(stepper.waiting).toHaveLength(4);
  });

  it.each([
    ['is dropped', ['drop n0 n1']],
    ['crosses a partition', ['cut n0', 'deliver n0 n1', 'heal']],
    ['reaches a killed node', ['kill n1', 'deliver', 'restart n1']],
  ])('loses a message that %s', (_, choices) => {
    const stepper = new Stepper(target, [...gossipInFlight, ...choices]);
    expect(stepper.waiting).toEqual([]);
    expect(getMessagesByNode(stepper)).toEqual([[7], [], []]);
  });

  it('loses a value that a killed node had not replicated', () => {
    const stepper = new Stepper(target, [
      ...gossipInFlight,
      'drop',
      'kill n0',
      'restart n0',
      'pass 100',
      'deliver',
    ]);
    expect(getMessagesByNode(stepper)).toEqual([[], [], []]);
  });

  it('reaches the same state for the same steps', () => {
    const choices = [
      ...gossipInFlight,
      'double n0 n1',
      'deliver n0 n1 2',
      'pass n1 250',
      'deliver n1 n2 1',
    ];
    const [first, second] = [new Stepper(target, choices), new Stepper(target, choices)];
    expect(first.fingerprint).toBe(second.fingerprint);
    expect(first.waiting).toEqual(second.waiting);
    expect(first.waiting).toHaveLength(4);
  });

  const describeState = (steps: string) => {
    const warnings: string[] = [];
    const stepper = new Stepper({ ...target, warn: (text) => warnings.push(text) }, [
      ...gossipInFlight,
      ...steps.split('; '),
    ]);
    const { fingerprint, waiting, gone, nodes } = stepper;
    const clocks = nodes.map(({ now }) => now);
    return { fingerprint, waiting, cut: stepper.steps.cut, gone, clocks, warnings };
  };

  it.each([
    ['kill n1 n0', 'kill n1; kill n0'],
    ['kill n1 forever n2 n1', 'kill n1 forever; kill n2 forever'],
    ['kill n1 n0; restart n0 n1', 'kill n1; kill n0; restart n0; restart n1'],
    [
      'kill n0 n1; restart n0 n1 init-only; setup n1 n0',
      'kill n0; kill n1; restart n0 init-only; restart n1 init-only; setup n1; setup n0',
    ],
    ['deliver; fire n0 n1', 'deliver; fire n0; fire n1'],
    ['pass n0 n2 150', 'pass n0 150; pass n2 150'],
    ['cut n1 n0 n2', 'cut n1 n0; cut n1 n2'],
    ['cut n0; cut n1; heal n1 n0 n2', 'cut n0 n2'],
    ['Kill N1 FOREVER', 'kill n1 forever'],
    ['kill n1; restart n1 Init-Only; setup n1', 'kill n1; restart n1 init-only; setup n1'],
    ['DELIVER N0 N1', 'deliver n0 n1'],
    ['Ask N2 Broadcast 8', 'ask n2 broadcast 8'],
    ['cut  n0\tn1', 'cut n0 n1'],
  ])('treats "%s" like "%s"', (steps, equivalent) => {
    expect(describeState(steps)).toEqual({ ...describeState(equivalent), warnings: [] });
  });

  it.each([
    ['kill n1 Permanently', 'kill n1', '"Permanently".'],
    ['kill n1 and n0', 'kill n1; kill n0', '"and".'],
    ['kill n1 n7', 'kill n1', 'n7. Unknown node "n7". Example: kill n0'],
    ['cut n0 n1 for good', 'cut n0 n1', '"for good".'],
    ['drop n0 n1 n2', 'drop n0 n1', '"n2".'],
    ['deliver n0 n1 1 2', 'deliver n0 n1 1', '"2".'],
    ['deliver round twice', 'deliver round', '"twice".'],
    ['fire n0 1 now', 'fire n0 1', '"now".'],
    ['pass n0 50 100', 'pass n0 100', '"50".'],
  ])('warns that "%s" only means "%s"', (step, equivalent, ignored) => {
    expect(describeState(step)).toEqual({
      ...describeState(equivalent),
      warnings: [`The step "${step}" ignores ${ignored}`],
    });
  });

  it('records client operations as a history', () => {
    const stepper = new Stepper(target, [...gossipInFlight, 'ask n0 read']);
    expect(stepper.clients.history).toMatchObject([
      { type: 'invoke', f: 'broadcast', value: 7 },
      { type: 'ok', f: 'broadcast', value: 7 },
      { type: 'invoke', f: 'read', value: null },
      { type: 'ok', f: 'read', value: [7] },
    ]);
  });

  it('StepPreviewer identifies steps that have no effect', () => {
    const choices = [...gossipInFlight, 'deliver', 'fire n0', 'fire n1', 'ask n1 broadcast 8'];
    const next = ['deliver n0 n1', 'deliver n1 n0', 'deliver n1 n2', 'fire n0'];
    const previewer = new StepPreviewer(target);
    const idle = next.filter((choice) => previewer.isIdle(choices, choice));
    expect(idle).toEqual(['deliver n0 n1', 'deliver n1 n0']);
  });

  it.each([
    ['ask n0 broadcast 1', 'exactly one "start" step, on its first line'],
    ['start 0', '1 to 25 nodes'],
    ['start 3 ring', 'Unknown topology "ring"'],
  ])('rejects "%s" as the first step', (choice, problem) => {
    expect(() => new Stepper(target, [choice])).toThrow(problem);
  });

  it.each([
    ['deliver n0 n1', 'No message is in flight from n0 to n1'],
    ['kill n3', 'Unknown node "n3". Example: kill n0'],
    ['kill the leader', 'Unknown node "the". Example: kill n0'],
    ['cut n0 n3', 'Unknown node "n3". Example: cut n0 n1'],
    ['cut n0 n0', 'A link needs two different nodes. For all links of n0, use: cut n0'],
    ['heal n1 n1', 'A link needs two different nodes'],
    ['jump', 'Unknown step "jump"'],
    ['ask n0 write 1', 'Unknown operation "write" for workload "broadcast"'],
    ['start 3', 'exactly one "start" step'],
  ])('rejects the invalid step "%s"', (choice, problem) => {
    expect(() => new Stepper(target, ['start 3', choice])).toThrow(problem);
  });
});
