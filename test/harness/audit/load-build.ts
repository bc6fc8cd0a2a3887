import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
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
  const { completeOptions } = await load('harness/runner/test-options.ts');
  const { checkOptions } = await load('harness/runner/check-options.ts');
  const { runSimulation } = await load('harness/runner/simulate.ts');
  const { toNodeDefinition } = await load('node/api/define-node.ts');
  const { summarizeRun } = await load('web/report/narrative/summarize-run.ts');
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

  return async (run: GeneratedRun): Promise<Output> => {
    ({ recipe } = run);
    const options = completeOptions(run.options);
    checkOptions(options, true);
    const node = { bin: 'node.ts', args: [], program };
    const { folder, text } = await performTest({ options, node }, { strict: run.strict });
    const read = (name: string) => readFileSync(join(folder, name), 'utf8');
    const [, data] = /id="report-data">([^<]*)/.exec(read('report.html'))!;
    const output = {
      summary: text,
      paragraph: summarizeRun(JSON.parse(String(gunzipSync(Buffer.from(data!, 'base64'))))),
      transcript: {
        options,
        schedule: JSON.parse(read('schedule.json')),
        history: readLines(join(folder, 'history.ndjson')),
        journal: readLines(join(folder, 'messages.ndjson')),
        loadBeganAt: JSON.parse(read('run.json')).loadBeganAt,
        results: JSON.parse(read('results.json')),
      },
      rerun,
    };
    rmSync(folder, { recursive: true });
    return output;
  };
}
