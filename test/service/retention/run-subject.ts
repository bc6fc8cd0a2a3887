// Usage: run-subject.ts SUBJECT OPTIONS. Repeats each activity of a subject in `activities.ts`, and
// prints their growth as JSON. OPTIONS has the options of `serve()` as JSON.
import * as subjects from './activities.ts';
import { findGrowth, type Growth } from './find-growth.ts';
import { measureProcess } from './measure-process.ts';
import { measureFiles, measureTables } from './measure-storage.ts';

const options = JSON.parse(process.argv[3] as string);
const start = { ...subjects }[process.argv[2] as keyof typeof subjects];
const subject = await start(options);

async function measure() {
  const { postgres, postgresSchema, dataDir } = options;
  const usage = await (subject.measureProcess ?? measureProcess)();
  const storedBytes = postgres
    ? await measureTables(postgres, postgresSchema)
    : measureFiles(dataDir);
  return { ...usage, storedBytes };
}

const results: { name: string; growth: Growth }[] = [];
for (const activity of subject.activities)
  results.push({ name: activity.name, growth: await findGrowth(activity, measure) });
process.stdout.write(JSON.stringify(results), () => process.exit(0));
