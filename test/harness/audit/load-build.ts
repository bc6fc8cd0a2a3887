import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join, parse } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { createFaultyNode, type Recipe } from './faulty-node.ts';
import type { GeneratedRun } from './generate-run.ts';
import type { Output } from './oracle/audit-output.ts';
import type { Transcript } from './oracle/facts.ts';

const readLines = (file: string) =>
  readFileSync(file, 'utf8')
    .split('\n')
    .flatMap((line) => (line ? JSON.parse(line) : []));

/**
 * Loads the code behind `maelstate test --simulate` from a built checkout, so that a run needs no
 * new process. The returned function saves its run in the working directory.
 */
export async function loadBuild(root: string) {
  const load = (file: string) => import(join(root, 'src', file));
  const { performTest } = await load('cli/test-runner/perform-test.ts');
  const { describeTest } = await load('harness/results/summary/describe-test.ts');
  const { plainScreen } = await load('harness/results/summary/screen.ts');
  const { completeOptions } = await load('harness/runner/test-options.ts');
  const { checkOptions } = await load('harness/runner/check-options.ts');
  const { runSimulation } = await load('harness/runner/simulate.ts');
  const { toNodeDefinition } = await load('node/api/define-node.ts');
  const { summarizeRun } = await load('web/report/narrative/summarize-run.ts');
  const { assessChallenge } = await load('harness/challenges/assess.ts');
  const { findChallenge } = await load('harness/challenges/challenges.ts');
  const { addExploredRun, emptyExploration } = await load('harness/fuzzer/exploration.ts');
  const { formatExplorationRows } = await load('cli/terminal/describe-exploration.ts');
  const { getWorstLatency = ({ slowest }: any) => slowest } = await load(
    'harness/checkers/checker.ts',
  );
  let recipe: Recipe;
  const program = toNodeDefinition(createFaultyNode(await load('index.ts'), () => recipe)).create(
    {},
  );

  async function rerun(options: any): Promise<Transcript> {
    const [history, journal]: [any[], any[]] = [[], []];
    const recorder = {
      add: (event: object) => history.push(event),
      sent: (sent: object, time: number) => journal.push({ type: 'send', time, ...sent }),
      received: ({ id }: any, time: number) => journal.push({ type: 'recv', time, id }),
    };
    const { loadBeganAt, results } = await runSimulation({
      options,
      program,
      journals: [recorder],
    });
    return { options, schedule: options.schedule, history, journal, loadBeganAt, results };
  }

  /** Assesses a test as a challenge, which for broadcast has targets like those of 3d. */
  function assess(test: any, { workload, noHeal }: any): string[] {
    // Short runs send few messages, so they need a lower target to miss it.
    const bounds = findChallenge('3d').bounds.map((bound: any) =>
      bound.below >= 400 ? bound : { ...bound, below: 0.5 },
    );
    const challenge = workload === 'broadcast' && !noHeal ? { bounds } : {};
    const { results } = test.outcome;
    const { passed, missed, reached } = assessChallenge(challenge, [
      { ...test, ...test.assessed, results },
    ]);
    // The first line of an invalid test repeats its headline.
    const lines = [...missed.slice(test.verdict.reason === null ? 0 : 1), ...reached];
    return [...lines, ...(passed ? ['The challenge passed'] : [])].flatMap((text) =>
      text.split('\n'),
    );
  }

  function explore({ outcome: { results } }: any, { seed }: any): string[] {
    const exploration = addExploredRun(emptyExploration, {
      seed,
      'valid?': results['strictly-valid?'],
      slowest: getWorstLatency(results),
      messagesPerOperation: results.net?.servers['msgs-per-op'] ?? 0,
    });
    return formatExplorationRows(exploration, 1).map(([, text]: string[]) => text);
  }

  return async (run: GeneratedRun): Promise<Output> => {
    ({ recipe } = run);
    const options = completeOptions(run.options);
    checkOptions(options, true);
    const node = { bin: 'node.ts', args: [], program };
    const test = await performTest({ options, node }, { strict: run.strict });
    const { folder } = test;
    const read = (name: string) => readFileSync(join(folder, name), 'utf8');
    const [, data] = /id="report-data">([^<]*)/.exec(read('report.html'))!;
    const output = {
      summary: describeTest(test, plainScreen),
      paragraph: summarizeRun(JSON.parse(String(gunzipSync(Buffer.from(data!, 'base64'))))),
      challenge: assess(test, options),
      exploration: explore(test, options),
      logs: Object.fromEntries(
        readdirSync(join(folder, 'node-logs')).map((file) => [
          parse(file).name,
          read(join('node-logs', file)),
        ]),
      ),
      transcript: {
        options,
        schedule: JSON.parse(read('schedule.json')),
        history: readLines(join(folder, 'history.ndjson')),
        journal: readLines(join(folder, 'messages.ndjson')),
        loadBeganAt: JSON.parse(read('run.json')).loadBeganAt,
        results: test.outcome.results,
      },
      rerun,
    };
    rmSync(folder, { recursive: true });
    return output;
  };
}
