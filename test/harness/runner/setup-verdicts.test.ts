import { expect, it } from '@jest/globals';
import type { Host } from '../../../src/harness/cluster/hosts/host.ts';
import { createNodeViolation } from '../../../src/harness/cluster/network/protocol-warnings.ts';
import { SimulatedClock } from '../../../src/harness/cluster/time/simulated-clock.ts';
import { completeOptions } from '../../../src/harness/runner/test-options.ts';
import { type TestOutcome, TestRun } from '../../../src/harness/runner/test-run.ts';

type Mistake = 'unknown dest' | 'invalid line';
type Moment = 'after init_ok' | 'before topology_ok' | 'after topology_ok' | 'later';

/** Runs nodes that share their values. n1 makes one mistake, and n0 delays one setup reply. */
function runTest(mistake: Mistake, moment: Moment, delays: Partial<Record<string, number>>) {
  const clock = new SimulatedClock();
  const values: unknown[] = [];
  const host: Host = {
    launch(id, { onMessage, onInvalidOutput }) {
      const err = (now: string) => {
        if (id !== 'n1' || now !== moment) return;
        if (mistake === 'unknown dest') onMessage({ src: id, dest: 'n9', body: {} });
        else onInvalidOutput(createNodeViolation('not heard', id, 'printed a blank line'));
      };
      const handle = (dest: string, { type, msg_id, message }: any) => {
        if (type === 'broadcast') values.push(message);
        const fields = type === 'read' && { messages: [...values] };
        err(`before ${type}_ok`);
        onMessage({ src: id, dest, body: { type: `${type}_ok`, in_reply_to: msg_id, ...fields } });
        err(`after ${type}_ok`);
        if (type === 'topology') clock.setTimeout(() => err('later'), 1500);
      };
      return {
        deliver: (src, body) =>
          clock.setTimeout(() => handle(src, body), (id === 'n0' && delays[body.type]) || 0),
        pause() {},
        resume() {},
        kill() {},
      };
    },
  };
  const options = completeOptions({ workload: 'broadcast', nodeCount: 3, timeLimit: 4, seed: 1 });
  const outcomes: TestOutcome[] = [];
  new TestRun(options, { clock, host, journals: [] }, (end) => outcomes.push(end)).start();
  while (outcomes.length === 0) clock.step();
  return outcomes[0]!;
}

it.each<[Mistake, Moment, boolean]>([
  ['unknown dest', 'later', true],
  ['invalid line', 'later', true],
  ['unknown dest', 'after topology_ok', true],
  ['invalid line', 'after topology_ok', true],
  ['unknown dest', 'before topology_ok', false],
  ['invalid line', 'after init_ok', false],
])('an %s %s has the verdict %s, however long a peer takes to set up', (mistake, moment, valid) => {
  for (const delays of [{}, { topology: 3000 }, { init: 3000 }]) {
    const { end, results } = runTest(mistake, moment, delays);
    expect([end, results['valid?']]).toEqual([valid ? 'completed' : 'failed', valid]);
    expect(results.findings.map(({ type }) => type)).toContain(valid ? 'not heard' : 'broken rule');
  }
});
